/** The output of the demo: text with a progress bar, or one JSON object a line. */
import { openProgress, withoutBar } from './progress.js';

/** Shows the course of the demo. */
export interface DemoScreen {
  /** Reports an event: `text` for people, `event` for programs. */
  readonly say: (text: string, event: object) => void;
  /** Shows a log line of one of the processes, on standard error and above the bar. */
  log(line: string): void;
  /** Shows progress; rates are per second. */
  progress(stable: number, applied: number, stableRate: number, appliedRate: number): void;
  /** Removes the bar. Lines may still follow. */
  close(): void;
}

/** Time between two lines of progress if there is no terminal for a bar, in milliseconds. */
const plainMillis = 1000;

/** Opens the output for people (a terminal or a log) or for programs. */
export function openScreen(total: number, json: boolean): DemoScreen {
  const { stdout, stderr } = process;
  let bar = json ? withoutBar(stdout) : openProgress(total, stdout, '{bar} {percentage} %  {note}');
  let printedAt = performance.now();
  const say: DemoScreen['say'] = (text, event) => bar.say(json ? JSON.stringify(event) : text);
  return {
    say,
    log: (line) => bar.say(line, stderr),
    progress(stable, applied, stableRate, appliedRate) {
      if (!json && stdout.isTTY)
        return bar.to(stable, `${number(stableRate)}/s acknowledged, ${number(appliedRate)}/s applied`);
      // the first lines tell of the views that form
      if (performance.now() - printedAt < plainMillis || stable === 0) return;
      printedAt = performance.now();
      const percent = String(Math.floor((100 * stable) / total)).padStart(3);
      const rates = `${number(stableRate)}/s; each replica applies ${number(appliedRate)}/s`;
      const event = { event: 'progress', total, stable, applied, stableRate, appliedRate };
      say(`${percent} %  ${number(stable)} acknowledged, ${rates}`, event);
    },
    close() {
      bar.close();
      bar = withoutBar(stdout);
    },
  };
}

/** A whole number with thousands separators. */
export function number(value: number): string {
  return Math.round(value).toLocaleString('en');
}
