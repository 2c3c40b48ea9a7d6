/** Which indexes are in force: what a process offers to the other holders, and what follows from their agreement (rule IX10). */
import type { Agreement } from '../../sharding/index.js';
import { type Index, topicOf, uniqueTag } from '../model/index-functions.js';
import type { Stamps } from '../replica/index-entries.js';

/** The holders that have the function of an index. */
export function holdersWith({ offers }: Agreement, version: number, { name, stamp }: Index): string[] {
  return [...offers].flatMap(([node, offer]) => (offer.get(topicOf(version, name, stamp)) === stamp ? node : []));
}

/**
 * The indexes that a shard has to keep, in the order of their names. The agreement begins anew after a stop of all, and for
 * each version. So it recalls those of the catalog (rule IX12). `isWary`: this term may not have seen their holders yet.
 */
export function stampsInForce(agreement: Agreement, version: number, known: Stamps, isWary: boolean): Stamps {
  const { agreed, offers, isGathering, recall } = agreement;
  const stamps = new Map<string, string>();
  const keep = (name: string, stamp: string): void => {
    if (stamp.endsWith(uniqueTag) || !stamps.get(name)?.endsWith(uniqueTag)) stamps.set(name, stamp);
  };
  for (const [topic, stamp] of agreed) {
    const [, name = ''] = topic.split(' ');
    if (topic === topicOf(version, name, stamp)) keep(name, stamp);
  }
  for (const [name, stamp] of known) {
    const topic = topicOf(version, name, stamp);
    const offered = [...offers.values()].flatMap((offer) => offer.get(topic) ?? []);
    const heir = offered.includes(stamp) ? stamp : (agreed.get(topic) ?? offered.at(-1));
    if (heir !== stamp && isWary && isGathering && stamp.endsWith(uniqueTag)) keep(name, stamp);
    else if (heir !== undefined && heir !== agreed.get(topic) && recall(topic, heir)) keep(name, heir);
  }
  return [...stamps].sort(([one], [other]) => (one < other ? -1 : 1));
}

/** For `explain`: a sentence for each index in which the holders' programs differ. */
export function differencesIn({ agreed, offers }: Agreement, type: string): string[] {
  const all = [...offers.values()];
  return [...new Set(all.flatMap((offer) => [...offer.keys()]))].flatMap((topic) => {
    const [version = '', name = '', sort = ''] = topic.split(' ');
    const stamp = agreed.get(topic);
    const { length } = all.filter((offer) => (stamp ? offer.get(topic) !== stamp : !offer.has(topic)));
    const index = `the ${sort} index '${name}' of '${type}'`;
    const title = version === '0' ? index : `${index} in version ${version}`;
    const how = stamp ? 'is in force with a function that' : 'is not in force, since it';
    return length > 0 ? `${title} ${how} is missing at ${length} of ${all.length} holders: finish the deploy` : [];
  });
}
