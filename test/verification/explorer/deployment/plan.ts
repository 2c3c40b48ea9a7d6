/** Which deployment is explored and how far, as the command line spells it. */
import { parseArgs } from 'node:util';
import type { Bound } from './search.js';
import { type Setup, names } from './world.js';

export const planOptions = {
  machines: { type: 'string', default: '3' },
  rejects: { type: 'boolean', default: false },
  folders: { type: 'boolean', default: false },
  faults: { type: 'string', default: '2' },
  crashes: { type: 'string', default: '2' },
  hasty: { type: 'string', default: '0' },
  'whole-boot': { type: 'boolean', default: false },
  'all-cuts': { type: 'boolean', default: false },
} as const;

export interface Plan {
  readonly setup: Setup;
  readonly bound: Bound;
}

type Values = Readonly<Record<string, string | boolean | undefined>>;

export function readPlan(values: Values): Plan {
  const count = (name: string, min: number, max: number): number => {
    const value = Number(values[name]);
    if (!Number.isSafeInteger(value) || value < min || value > max) throw new Error(`--${name} is ${min} to ${max}`);
    return value;
  };
  const machines = count('machines', 2, names.length);
  if (values['all-cuts'] === true && machines > 3) throw new Error('--all-cuts is for up to three machines');
  return {
    setup: {
      machines,
      voters: machines,
      rejects: values.rejects === true,
      hasFolders: values['folders'] === true,
    },
    bound: {
      faults: count('faults', 0, 99),
      crashes: count('crashes', 0, 99),
      hasty: count('hasty', 0, 99),
      isBootWhole: values['whole-boot'] === true,
      cuts: values['all-cuts'] === true ? 'all' : 'shapes',
    },
  };
}

/** Reads a plan from its words. */
export function readWords(words: string): Plan {
  return readPlan(parseArgs({ args: words.split(' '), options: planOptions }).values);
}
