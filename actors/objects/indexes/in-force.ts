/** Which indexes are in force: what a process offers to the other holders, and what follows from their agreement (rule IX10). */
import type { Agreement } from '../../sharding/layer.js';
import { type Index, topicOf, uniqueTag } from '../model/index-functions.js';
import type { Stamps } from '../replica/index-entries.js';

/** The holders that have the function of an index. */
export function holdersWith({ offers }: Agreement, version: number, { name, stamp }: Index): string[] {
  return [...offers].flatMap(([node, offer]) => (offer.get(topicOf(version, name, stamp)) === stamp ? node : []));
}

/**
 * The indexes that a shard has to keep, in the order of their names: those on which the holders agree, and those of its catalog
 * that outlast a new agreement. `mayLackHolders`: this term may not yet have seen a holder of each stored stamp.
 */
export function stampsInForce(agreement: Agreement, version: number, stored: Stamps, mayLackHolders: boolean): Stamps {
  const restored = stored.flatMap(([name, stamp]) => {
    const successor = restore(agreement, topicOf(version, name, stamp), stamp, mayLackHolders);
    return successor === undefined ? [] : [[name, successor] as const];
  });
  return oneForEachName([...agreedStamps(agreement, version), ...restored]);
}

function agreedStamps({ agreed }: Agreement, version: number): Stamps {
  return [...agreed].flatMap(([topic, stamp]) => {
    const [, name = ''] = topic.split(' ');
    return topic === topicOf(version, name, stamp) ? [[name, stamp] as const] : [];
  });
}

/**
 * The agreement begins anew after a stop of all, and for each version. So a shard recalls its stored indexes to the holders (rule
 * IX12). Gives the stamp that counts meanwhile, or undefined if the agreement alone decides.
 */
function restore(agreement: Agreement, topic: string, stored: string, mayLackHolders: boolean): string | undefined {
  const agreed = agreement.agreed.get(topic);
  const offered = [...agreement.offers.values()].flatMap((offer) => offer.get(topic) ?? []);
  const youngest = offered.at(-1);
  const successor = offered.includes(stored) ? stored : (agreed ?? youngest);
  // its holder may still be starting, and duplicates would get in if the index ended or changed before that
  const awaitsHolder = successor !== stored && stored.endsWith(uniqueTag) && mayLackHolders && agreement.isGathering;
  if (awaitsHolder) return stored;
  if (successor === undefined || successor === agreed) return undefined;
  // only the first recall of an index counts
  const isRecalled = agreement.recall(topic, successor);
  return isRecalled ? successor : undefined;
}

/** A unique index takes the place of a plain one of its name. Otherwise the later stamp wins. */
function oneForEachName(candidates: Stamps): Stamps {
  const stamps = new Map<string, string>();
  for (const [name, stamp] of candidates)
    if (stamp.endsWith(uniqueTag) || !stamps.get(name)?.endsWith(uniqueTag)) stamps.set(name, stamp);
  return [...stamps].sort(([one], [other]) => (one < other ? -1 : 1));
}

/** For `explain`: a sentence for each index in which the holders' programs differ. */
export function differencesIn({ agreed, offers }: Agreement, type: string): string[] {
  const all = [...offers.values()];
  return [...new Set(all.flatMap((offer) => [...offer.keys()]))].flatMap((topic) => {
    const [version = '', name = '', sort = ''] = topic.split(' ');
    if (sort !== 'plain' && sort !== 'unique') return [];
    const stamp = agreed.get(topic);
    const { length } = all.filter((offer) => (stamp ? offer.get(topic) !== stamp : !offer.has(topic)));
    const index = `the ${sort} index '${name}' of '${type}'`;
    const title = version === '0' ? index : `${index} in version ${version}`;
    const how = stamp ? 'is in force with a function that' : 'is not in force, since it';
    return length > 0 ? `${title} ${how} is missing at ${length} of ${all.length} holders: finish the deploy` : [];
  });
}
