/** Each commit emits its mark. So a subscriber's events are a stretch of the key's history, apart from stated gaps. */
import type { Told } from '../told.js';
import type { Facts } from './facts.js';

/** Events come once and in order, or after a gap. They begin with the process's next call at the latest. */
export function* faultsInEvents(facts: Facts): Iterable<string> {
  const { told } = facts.evidence;
  const heard = new Map<string, Told[]>();
  for (const word of told) if ('watcher' in word) heard.getOrInsertComputed(word.watcher, () => []).push(word);
  for (const [at, word] of told.entries())
    if (word.event === 'subscribe') yield* faultsOf(facts, word, heard.get(word.watcher)!, firstOwed(facts, word, at));
}

function firstOwed({ evidence: { told }, commits }: Facts, { process, key }: Told<'subscribe'>, from: number): number {
  for (let at = from; at < told.length; at++) {
    const word = told[at]!;
    const isOwn = word.event === 'call' && word.how === 'call' && word.process === process && word.key === key;
    if (isOwn && commits.has(word.id)) return commits.get(word.id)!.index;
  }
  return Infinity;
}

function* faultsOf(facts: Facts, start: Told<'subscribe'>, words: readonly Told[], first: number): Iterable<string> {
  const { watcher, key, process } = start;
  const marks = facts.marksOf(key);
  // the bounds for the index of the next event
  let [least, most] = [0, first];
  for (const word of words) {
    if (word.event === 'unsubscribe') return;
    if (word.event === 'gap') {
      // the shard keeps enough events for a change of its coordinator
      if (least > 0 && !facts.isStruck(process, word.time)) yield `EVENT: ${watcher} of ${key} has a needless gap`;
      most = Infinity;
    }
    if (word.event !== 'event') continue;
    const index = marks.indexOf(word.mark);
    const what = `EVENT: ${watcher} of ${key} has got ${word.mark}`;
    if (index < least) yield `${what}, which ${index < 0 ? 'is lost' : 'is repeated or late'}`;
    if (index > most) yield `${what} without ${marks[most]!}`;
    least = most = index + 1;
  }
  if (facts.evidence.living.includes(process) && most < marks.length)
    yield `EVENT: ${watcher} of ${key} has not got ${marks[most]!}`;
}
