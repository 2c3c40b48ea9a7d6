/** A case for people to read. */
import type { Case } from './case.js';
import type { Atom, Code, Method } from './code.js';

/** An atom or the call of a desk, as it would be written. */
export function titleOf(code: Atom | Method): string {
  switch (code.op) {
    case 'method':
      return `${code.name}.run()`;
    case 'call':
      return code.method === 'read' ? `read(${code.cell})` : `${code.cell}.${code.method}('${code.item}')`;
    case 'move':
      return code.what === 'stock' ? `stock.move(${code.by})` : `step('${code.by < 0 ? 'hold' : 'release'}')`;
    case 'charge':
      return "step('charge')";
    case 'toss':
      return code.isStep ? "step('toss')" : 'toss()';
    case 'fetch':
    case 'sleep':
      return `${code.op}()`;
  }
}

const block = (code: Code): string[] => linesOf(code).map((line) => `  ${line}`);

function linesOf(code: Code): string[] {
  if (code.op === 'method') return [`${titleOf(code)} {`, ...block(code.body), code.commits ? '} and commits' : '}'];
  if (!('first' in code)) {
    const turns = Object.entries(code).filter(([, value]) => Array.isArray(value) && value.length > 0);
    return [titleOf(code) + turns.map(([what, value]) => ` // ${what} in turn ${String(value)}`).join('')];
  }
  switch (code.op) {
    case 'sequence':
      return [...linesOf(code.first), ...linesOf(code.second)];
    case 'all':
    case 'race':
      return [`Promise.${code.op}({`, ...block(code.first), '}, {', ...block(code.second), '})'];
    case 'if':
      return ['if odd {', ...block(code.first), '} then {', ...block(code.odd), '} else {', ...block(code.even), '}'];
    case 'retry':
      return ['try up to twice {', ...block(code.first), '}'];
    case 'try': {
      const end = { return: [], rethrow: ['  throw error'], afresh: ['  throw ctx.afresh(error)'] }[code.end];
      return ['try {', ...block(code.first), '} catch {', ...block(code.handler), ...end, '}'];
    }
  }
}

/** The method, what happened to it, and its effects. Times are milliseconds since its call. */
export function describe(it: Case, faults: Case['story']): string {
  const { program, manner } = it.subject;
  const { lists, stock, credit } = it.effects;
  const story = [...it.story, ...(it.lead === undefined ? [] : faults)].sort((a, b) => a.time - b.time);
  return [
    `${program.title}; ${manner}`,
    ...linesOf(program.method),
    ...story.map(({ time, text }) => `${(time - it.story[0]!.time).toFixed(1).padStart(9)}  ${text}`),
    `effects: stock ${stock}, credit ${credit}`,
    ...Object.entries(lists).flatMap(([name, list]) =>
      list.map(({ by, action, text }) => `  ${name}: ${action} '${text}' by ${by}`),
    ),
    ...(it.failure === undefined ? [] : [`failed list: ${it.failure}`]),
    ...it.warnings.map((line) => `log: ${line}`),
  ].join('\n');
}
