/** The output of the demo: text with a progress bar, or one JSON object a line. */
import { openProgress, withoutBar, type Progress } from './progress.js';

/** Time between two steps of the bar, and without a terminal between two lines of progress, in milliseconds. */
const barMillis = 500;
const plainMillis = 1000;

/** Shows the course of the demo to people, on a terminal or in a log, or to programs. */
export class DemoScreen {
  #bar: Progress;
  #meter: NodeJS.Timeout | undefined;

  constructor(
    private readonly total: number,
    private readonly json: boolean,
  ) {
    this.#bar = json ? withoutBar(process.stdout) : openProgress(total, process.stdout, '{bar} {percentage} %  {note}');
  }

  /** Reports an event: `text` for people, `event` for programs. */
  readonly say = (text: string, event: object): void => this.#bar.say(this.json ? JSON.stringify(event) : text);
  /** Shows a log line of one of the processes, on standard error and above the bar. */
  readonly log = (line: string): void => this.#bar.say(line, process.stderr);

  /** Shows the progress of these counts of events, and their rates per second. */
  follow(count: () => { readonly stable: number; readonly applied: number }): void {
    const { total } = this;
    const hasBar = !this.json && process.stdout.isTTY;
    let last = { at: performance.now(), stable: 0, applied: 0 };
    const show = (): void => {
      const { stable, applied } = count();
      const seconds = (performance.now() - last.at) / 1000;
      const [stableRate, appliedRate] = [(stable - last.stable) / seconds, (applied - last.applied) / seconds];
      last = { at: performance.now(), stable, applied };
      this.#bar.to(stable, `${number(stableRate)}/s acknowledged, ${number(appliedRate)}/s applied`);
      // the first lines tell of the views that form
      if (hasBar || stable === 0) return;
      const percent = String(Math.floor((100 * stable) / total)).padStart(3);
      const rates = `${number(stableRate)}/s; each replica applies ${number(appliedRate)}/s`;
      const event = { event: 'progress', total, stable, applied, stableRate, appliedRate };
      this.say(`${percent} %  ${number(stable)} acknowledged, ${rates}`, event);
    };
    this.#meter = setInterval(show, hasBar ? barMillis : plainMillis);
  }

  /** Ends the progress. Lines may still follow. */
  close(): void {
    clearInterval(this.#meter);
    this.#bar.close();
    this.#bar = withoutBar(process.stdout);
  }
}

/** A whole number with thousands separators. */
export function number(value: number): string {
  return Math.round(value).toLocaleString('en');
}
