/** What an operator can do to locks and leaders. */
import { serveOperators } from '../../index.js';
import { checkKey } from '../base/checks.js';
import type { Link } from '../link/link.js';
import { nameOf } from '../link/machine.js';
import { onePerLink } from '../link/registry.js';
import { revoke } from '../locks/revoke.js';
import type { LockState } from '../locks/state.js';

/** Answers operators for as long as the link lasts. */
export const serveLocks = onePerLink((link: Link<LockState>): void => {
  const end = serveOperators(link.env.system, link.group, {
    'locks.list': { run: () => list(link) },
    'locks.release': {
      changes: ({ title }: { title: string }) => `releases ${title}`,
      run({ title }: { title: string }) {
        checkKey(title);
        return revoke(link, title);
      },
    },
  });
  link.listeners.add({ ended: end });
});

async function list(link: Link<LockState>) {
  await link.drained();
  const { machine, isCurrent, lead } = link;
  if (!machine) throw new Error('this process does not have the state of the locks yet');
  const locks = [...machine.locks.values()].map(({ name, holders, queue }) => ({
    title: name,
    holders: holders.map(({ session, fence, since }) => ({ node: nameOf(session), fence, since: since - lead })),
    waiting: queue.map(({ session }) => nameOf(session)),
  }));
  return { isCurrent, locks };
}
