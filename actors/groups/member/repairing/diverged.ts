/**
 * What a replica does when it has found out that it differs from the others: it reports that and fetches their state.
 */
import type { LocalMember } from '../../host/local-member.js';
import { beginRefetch } from '../lifecycle/lifecycle.js';

/**
 * Reports the difference and fetches the state anew. `where` says in words in which message or at which position this
 * replica differs.
 */
export function diverged(member: LocalMember, where: string, position = member.replica.position): void {
  const { group, stream, host, replica } = member;
  member.log.error(
    `this replica of '${group}' differs from the others ${where}: either this process runs another version of the program, or its function ` +
      'depends on more than state, message and context. It fetches the state anew',
  );
  const { trace } = host.incarnation;
  trace?.record({ e: 'diverged', g: group, v: String(replica.viewInfo?.id), pos: position });
  trace?.flush();
  if (stream.view) stream.subject.next({ kind: 'diverged', position, view: stream.view });
  beginRefetch(member);
}
