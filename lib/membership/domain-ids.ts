/** A domain's id is that of its bootstrapper. This file has what follows from an id, and the ids of components. */
import { incarnationOf, type DomainId, type Incarnation, type NodeId } from '../ids.js';
import { digest } from '../wire/digest.js';
import { tagOf } from '../wire/packet.js';
import { encodeUtf8 } from '../wire/utf8.js';

/** A 32-bit tag of a domain for packet headers (FNV-1a); never 0, which stands for none. */
export function domainTag(id: DomainId): number {
  return tagOf(id);
}

/** The incarnation of a domain's bootstrapper. The smaller it is, the older is the domain. */
export function bootstrapperOf(domain: DomainId): Incarnation {
  return incarnationOf(domain as string as NodeId);
}

/** The id of a component, from a digest of its origin. It reads as a node id with an empty name, which no node has. */
export function componentId(origin: string): DomainId {
  return `#${1 + Number.parseInt(digest(encodeUtf8(origin)).slice(2, 15), 16)}` as DomainId;
}

/** True if the id is that of a component without a quorum, and not that of a domain. */
export function isComponent(id: string): boolean {
  return id.startsWith('#');
}

/** The domain name in the packets of a domain's components. So the domain's own cores ignore them as foreign. */
export function componentsName(domain: string): string {
  return `${domain}\u0000sides`;
}
