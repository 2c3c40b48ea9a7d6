/** `nact-groups backup` and `nact-groups restore`. */
import { leftOutLines } from '../backup/left-out.js';
import { restoreBackup } from '../backup/restoring.js';
import { takeBackup } from '../backup/taking.js';
import type { Backup, BackupOptions, Restored, RestoreOptions } from '../../groups/types/backups.js';
import type { CommandContext } from './operating.js';
import { counted, printEvent } from './output.js';
import { openProgress } from './progress.js';
import { onStopRequest } from './signals.js';
import { printable, sizeText } from './terminal.js';

/** Without a terminal, a line tells the progress this often, in milliseconds. */
const lineMillis = 5000;

/** Takes a backup. */
export async function runBackup({ operator, flags, say }: CommandContext, to: string): Promise<void> {
  const wait = flags.wait * 1000;
  const { without } = flags;
  const made = await watched((options) => takeBackup(() => operator, flags.domain, to, { ...options, wait, without }));
  const pause = `The backup held sends between groups for ${made.pause} ms, and no calls.`;
  const lines = [`'${to}' holds ${contentsOf(made)}. ${pause}`, ...leftOutLines(made.leftOut)];
  await say(lines, { event: 'backup', ...made });
}

/** Restores a backup into one machine's directory. */
export async function runRestore(
  from: string,
  to: string,
  { json, pack, domain }: Pick<RestoreOptions, 'pack' | 'domain'> & { readonly json?: boolean | undefined },
): Promise<void> {
  const made = await watched((options) => restoreBackup(from, to, { ...options, pack, domain }));
  const advice =
    domain === undefined
      ? 'If other machines still have their directories, start those first: they have newer writes. Otherwise restore it on each machine, and then start the nodes.'
      : `It is a copy for domain '${domain}'. Its timers, sends, unfinished calls and jobs are held until nact-groups hold release. New calls and their work do run.`;
  const text = `'${to}' holds ${contentsOf(made)}. ${advice}`;
  // a type that had only one group has nothing to pack
  const packable = made.sharded.filter(({ groups, whyNotPacked }) => groups > 1 || whyNotPacked === undefined);
  const lines = [text, ...leftOutLines(made.leftOut), ...packable.map(packingLine)];
  printEvent(json, lines.map(printable).join('\n'), { event: 'restored', ...made });
}

function packingLine({ name, shards, groups, whyNotPacked }: Restored['sharded'][number]): string {
  return whyNotPacked === undefined
    ? `'${name}' is packed: ${shards} shards in ${counted(groups, 'group')}.`
    : `'${name}' keeps its ${counted(groups, 'group')}: ${whyNotPacked}.`;
}

function contentsOf({ domain, time, groups, bytes }: Backup): string {
  return `domain '${domain}' as of ${new Date(time).toISOString()}: ${sizeText(bytes)}, groups and shards: ${groups.length}`;
}

/** Shows the progress of the work, and ends it at a signal. */
async function watched<Made>(work: (options: BackupOptions) => Promise<Made>): Promise<Made> {
  const stop = new AbortController();
  onStopRequest(() => stop.abort(new Error('stopped by a signal; nothing is kept')));
  const progress = openProgress(100, process.stderr, '{bar} {note}');
  let lineAt = 0;
  const onProgress: BackupOptions['onProgress'] = ({ phase, bytes, total }) => {
    const note = `${phase}: ${sizeText(bytes)} of ${sizeText(total)}`;
    progress.to((100 * bytes) / total, note);
    if (process.stderr.isTTY || performance.now() < lineAt) return;
    lineAt = performance.now() + lineMillis;
    progress.say(note);
  };
  try {
    return await work({ signal: stop.signal, onProgress });
  } finally {
    progress.close();
  }
}
