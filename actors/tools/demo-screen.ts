/** The output of the demo: text with a progress bar, or one JSON object a line. */
import { openProgress, withoutBar } from './progress.js';

/** Shows the course of the demo. */
export interface Screen {
  /** Reports an event: `text` for people, `event` for programs. */
  say(text: string, event: Readonly<Record<string, unknown>>): void;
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
export function openScreen(total: number, json: boolean): Screen {
  if (json) return jsonScreen(total);
  return process.stdout.isTTY ? barScreen(total) : plainScreen(total);
}

function jsonScreen(total: number): Screen {
  const print = (event: object) => process.stdout.write(`${JSON.stringify(event)}\n`);
  return {
    say: (_text, event) => void print(event),
    log,
    progress: throttled((stable, applied, stableRate, appliedRate) => {
      print({ event: 'progress', total, stable, applied, stableRate, appliedRate });
    }),
    close: () => undefined,
  };
}

function plainScreen(total: number): Screen {
  return {
    say: (text) => void process.stdout.write(`${text}\n`),
    log,
    progress: throttled((stable, _applied, stableRate, appliedRate) => {
      const percent = String(Math.floor((100 * stable) / total)).padStart(3);
      process.stdout.write(`${percent} %  ${rates(stable, stableRate, appliedRate)}\n`);
    }),
    close: () => undefined,
  };
}

function log(line: string): void {
  process.stderr.write(`${line}\n`);
}

function barScreen(total: number): Screen {
  let bar = openProgress(total, process.stdout, '{bar} {percentage} %  {note}');
  return {
    say: (text) => bar.say(text),
    log: (line) => bar.say(line, process.stderr),
    progress: (stable, _applied, stableRate, appliedRate) =>
      bar.to(stable, `${number(stableRate)}/s acknowledged, ${number(appliedRate)}/s applied`),
    close() {
      bar.close();
      bar = withoutBar(process.stdout);
    },
  };
}

function rates(stable: number, stableRate: number, appliedRate: number): string {
  return `${number(stable)} acknowledged, ${number(stableRate)}/s; each replica applies ${number(appliedRate)}/s`;
}

/** A whole number with thousands separators. */
export function number(value: number): string {
  return Math.round(value).toLocaleString('en');
}

function throttled(show: Screen['progress']): Screen['progress'] {
  let last = performance.now();
  return (...figures) => {
    const now = performance.now();
    // the first lines tell of the views that form
    if (now - last < plainMillis || figures[0] === 0) return;
    last = now;
    show(...figures);
  };
}
