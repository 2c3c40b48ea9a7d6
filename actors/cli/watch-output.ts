/** The output of `nact-groups watch` in a terminal: one line for each change, or tables that fill the screen. */
import { parseShardGroup } from '../../lib/shard-names.js';
import type { DomainSnapshot } from '../inspector/format.js';
import type { Spectator } from '../inspector/watching.js';
import { printEvent } from './output.js';
import { paintFor } from './terminal.js';
import { type Change, changesBetween, pendingChanges, summaryChanges } from './watch-changes.js';
import { ratesLine, watchScreen, helpLine, scrollOf, type ScreenContents } from './watch-screen.js';

/** Shows a domain. */
export interface Output extends Pick<Spectator, 'snapshot' | 'rates'> {
  /** Shows a message that is in no snapshot. */
  readonly say: (text: string) => void;
  close(): void;
}

/** Summaries, timers and sends may change all the time. So they are printed once in so many milliseconds at most. */
const summariesEvery = 5000;

/** Returns a function that gives those of the changes that are due. */
function paced(changesOf: typeof summaryChanges): (snapshot: DomainSnapshot) => Change[] {
  let printed: DomainSnapshot | null = null;
  let dueAt = 0;
  return (snapshot) => {
    const changes = performance.now() < dueAt ? [] : changesOf(printed, snapshot);
    if (changes.length > 0) [printed, dueAt] = [snapshot, performance.now() + summariesEvery];
    return changes;
  };
}

/** Writes a line for each change. */
export function lineOutput(isJson: boolean): Output {
  const paint = paintFor(process.stdout);
  let last: DomainSnapshot | null = null;
  let wasIdle = true;
  const [summariesOf, pendingOf] = [paced(summaryChanges), paced(pendingChanges)];
  return {
    snapshot(snapshot) {
      const changes = [...changesBetween(last, snapshot, paint), ...summariesOf(snapshot), ...pendingOf(snapshot)];
      for (const [text, event] of changes) printEvent(isJson, `${timeOfDay()} ${text}`, event);
      last = snapshot;
      return true;
    },
    rates({ rates }) {
      // print an idle domain's rates only once
      const isIdle = rates.multicasts === 0;
      const isListed = (group: string): boolean =>
        !parseShardGroup(group) || last?.groups.some(({ name }) => name === group) === true;
      const byGroup = Object.fromEntries(Object.entries(rates.byGroup).filter(([group]) => isListed(group)));
      if (!isIdle || !wasIdle)
        printEvent(isJson, `${timeOfDay()} ${ratesLine(rates)}`, { event: 'rates', ...rates, byGroup });
      wasIdle = isIdle;
      return true;
    },
    say: (text) => void process.stderr.write(`${text}\n`),
    close: () => undefined,
  };
}

function timeOfDay(): string {
  return new Date().toLocaleTimeString('en-GB');
}

/** Number of messages that stay on the screen. */
const saidMax = 3;

/** Draws tables on the terminal's alternate screen, so that the normal one is unchanged afterwards. */
export function screenOutput(end: () => void): Output {
  const { stdout, stdin } = process;
  const paint = paintFor(stdout);
  let picture: Partial<ScreenContents> = {};
  let scrolled = 0;
  const draw = (news: Partial<ScreenContents> = {}): boolean => {
    const { snapshot } = (picture = { ...picture, ...news });
    if (!snapshot) return true;
    const screen = { columns: stdout.columns, rows: stdout.rows - 1, paint, scrolled };
    const { lines, scrolledMax } = watchScreen({ ...picture, snapshot }, screen);
    scrolled = Math.min(scrolled, scrolledMax);
    const help = helpLine(timeOfDay(), scrolledMax - scrolled, scrolledMax > 0, stdout.columns);
    const text = lines.map((line) => `${line}\u001b[K`).join('\n');
    return stdout.write(`\u001b[H${text}\n\u001b[J\u001b[${stdout.rows};1H${paint('soft', help)}`);
  };
  const onKey = (keys: Buffer): void => {
    // in raw mode control-C arrives as a character
    if (keys.includes('q') || keys.includes('\u0003')) return end();
    scrolled = Math.max(0, scrolled + scrollOf(keys.toString('latin1'), stdout.rows >> 1));
    draw();
  };
  stdout.write('\u001b[?1049h\u001b[?25l');
  stdout.on('resize', draw);
  if (stdin.isTTY) stdin.setRawMode(true).on('data', onKey);
  return {
    snapshot: (snapshot) => draw({ snapshot }),
    rates: ({ rates, bySender }) => draw({ rates, sending: bySender }),
    say: (text) => draw({ said: [...(picture.said ?? []).filter((each) => each !== text), text].slice(-saidMax) }),
    close: () => {
      stdout.off('resize', draw);
      if (stdin.isTTY) stdin.off('data', onKey).setRawMode(false).pause();
      stdout.write('\u001b[?25h\u001b[?1049l');
    },
  };
}
