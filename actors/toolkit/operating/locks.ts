/** What an operator can do to locks and leaders. */
import { serveOperators } from '../../groups/api/index.js';
import { checkKey } from '../../groups/errors/checks.js';
import type { ToolLink } from '../link/link.js';
import { nameOf } from '../link/machine.js';
import { type LockState, seemsKept } from '../locks/state.js';
import { onePerLink } from '../link/one-per-link.js';

/** Answers operators for as long as the link lasts. */
export const serveLocks = onePerLink((link: ToolLink<LockState>): void => {
  const end = serveOperators(link.env.system, link.group, {
    'locks.list': { run: () => list(link) },
    'locks.release': {
      changes: ({ title }: { title: string }) => `releases ${title}`,
      /** Aborts the holders' signals, and hands the lock on at once. Resolves with the names of the holders. */
      async run({ title }: { title: string }) {
        checkKey(title);
        return link.call<string[]>(['revoke', title], 'refuse');
      },
    },
  });
  link.listeners.add({ ended: end });
});

async function list(link: ToolLink<LockState>) {
  await link.drained();
  const { machine, isCurrent, clockOffset } = link;
  if (!machine) throw new Error('this process does not have the state of the locks yet');
  const locks = [...machine.locks.values()].map((lock) => ({
    title: lock.name,
    holders: lock.holders.map(({ session, fence, since }) => ({
      node: nameOf(session),
      fence,
      since: since - clockOffset,
    })),
    waiting: lock.queue.map(({ session }) => nameOf(session)),
    ...(seemsKept(lock) && { isKept: true }),
  }));
  return { isCurrent, locks };
}
