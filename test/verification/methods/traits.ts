/** What the text of a method says about the library's duties to it. */
import { type Code, piecesOf } from './code.js';

function canThrow(code: Code): boolean {
  return ('fails' in code && code.fails.length > 0) || (code.op === 'call' && code.method === 'take');
}

/** True if only inner answers and steps decide which calls it makes. No takeover or repetition may then fail it. */
export function isSteeredFromInside(code: Code): boolean {
  const pieces = piecesOf(code);
  if (pieces.some((each) => each.op === 'fetch' || (each.op === 'toss' && !each.isStep))) return false;
  if (!pieces.some(({ op }) => op === 'sleep')) return true;
  // a delay can pick the winner of a race, the first error, or which of two equal calls gets which answer
  const has = (op: Code['op']) => pieces.some((each) => each.op === op);
  return !has('race') && !(has('all') && (has('if') || pieces.some(canThrow)));
}

/** True if it takes no decision, and meets at most three errors, each only once. Any retries must bring it to succeed. */
export function onlyStumbles(code: Code): boolean {
  const pieces = piecesOf(code);
  const isStraight = (each: Code): boolean => {
    if (each.op === 'all') return piecesOf(each).length === 3;
    if (each.op === 'call' && each.method === 'take') return false;
    if ('fails' in each) return each.fails.every((turn) => turn === 0);
    return !['race', 'if', 'try', 'retry'].includes(each.op);
  };
  return pieces.every(isStraight) && pieces.filter(canThrow).length <= 3;
}
