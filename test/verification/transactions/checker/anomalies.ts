/** Decides whether a history is strictly serializable. It knows nothing of objects or locks. */
import { cyclesIn } from './graph.js';
import { type History, misfitIn, outerReads, startsWith, type Transaction, valuesOf } from './history.js';

type Writers = ReadonlyMap<string, Transaction>;

const tailOf = (seen: readonly string[]): string => `[${seen.length > 3 ? '… ' : ''}${seen.slice(-3).join(' ')}]`;

function* faultsInLists({ lists }: History, writers: Writers): Iterable<string> {
  for (const [list, values] of Object.entries(lists)) {
    for (const [place, value] of values.entries()) {
      if (values.indexOf(value) < place) yield `DUPLICATE: ${list} has ${value} twice`;
      if (!writers.get(value)?.accesses.some((each) => each.value === value && each.list === list))
        yield `ABORTED-WRITE: ${list} has ${value}, which no committed transaction has appended to it`;
    }
  }
}

function* faultsInAppends({ transactions, lists }: History): Iterable<string> {
  const successors = new Map<string, string>();
  for (const { name, accesses } of transactions) {
    for (const { list, seen, value } of accesses) {
      if (value === undefined) continue;
      const version = `${list} ${tailOf(seen)}`;
      const rival = successors.get(version) ?? name;
      successors.set(version, name);
      if (rival !== name) yield `LOST-UPDATE: both ${rival} and ${name} have appended to ${version}`;
      if (lists[list]?.[seen.length] !== value) yield `LOST-WRITE: ${value} of ${name} does not follow ${version}`;
    }
  }
}

function* faultsInReads({ transactions, lists }: History, writers: Writers): Iterable<string> {
  for (const { name, accesses } of transactions) {
    const misfit = misfitIn(accesses);
    if (misfit) yield `INTERNAL: ${name} has seen ${misfit.list} ${tailOf(misfit.seen)}, which it had left otherwise`;
    const own = valuesOf(accesses);
    for (const { list, seen } of accesses.filter((each, i) => accesses.findIndex((a) => a.list === each.list) === i))
      if (seen.some((value) => own.includes(value))) yield `INTERNAL: ${name} has seen its later append to ${list}`;
    for (const { list, seen } of outerReads(accesses)) {
      const what = `${name} has seen ${list} ${tailOf(seen)}`;
      const aborted = seen.find((value) => !writers.has(value));
      const writer = writers.get(seen.at(-1) ?? '');
      const last = writer && valuesOf(writer.accesses.filter((each) => each.list === list)).at(-1);
      if (aborted !== undefined) yield `ABORTED-READ: ${what}, but ${aborted} has not committed`;
      else if (!startsWith(lists[list] ?? [], seen)) yield `FORK: ${what}, with which the last list does not begin`;
      else if (writer && last !== seen.at(-1)) yield `INTERMEDIATE-READ: ${what}, but ${writer.name} has appended more`;
    }
  }
}

/** The anomalies, each with its name first. */
export function anomaliesIn(history: History): string[] {
  const writers = new Map(
    history.transactions.flatMap((each) => valuesOf(each.accesses).map((value) => [value, each])),
  );
  return [faultsInLists, faultsInAppends, faultsInReads, cyclesIn].flatMap((check) => [...check(history, writers)]);
}
