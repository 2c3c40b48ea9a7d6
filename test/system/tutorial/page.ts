/** The steps of the tutorial, read from its page. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { root } from '../../harness/stage.js';

/** The machines, as the page's prompts call them. */
export const machines = ['a', 'b', 'c'] as const;
/** One of {@link machines}. */
export type Machine = (typeof machines)[number];

/** The page's two ways to have three machines, by the bold words that introduce their settings. */
export const setups = ['three machines', 'one laptop'] as const;
/** One of {@link setups}. */
export type Setup = (typeof setups)[number];

/** A file to save in the project, on every machine that has the project. */
export interface Save {
  readonly kind: 'save';
  readonly name: string;
  readonly code: string;
}

/** A folder to copy from machine a to the others. */
export interface Copy {
  readonly kind: 'copy';
  readonly folder: string;
}

/** A line to type, with what it prints in each terminal. */
export interface Command {
  readonly kind: 'command';
  readonly at: readonly Machine[];
  readonly line: string;
  readonly output: string;
  /** Only readers with this setup type it; undefined: all do. */
  readonly onlyWith: Setup | undefined;
}

/** What the page asks its reader to do. */
export type Step = Save | Copy | Command;

/** All steps in their order. Throws at a block of code that is no step, so that none goes untried. */
export function readSteps(): Step[] {
  const page = readFileSync(path.join(root, 'docs/tutorial.md'), 'utf8');
  const pieces = [...page.matchAll(/([^]*?)(?:^```(.*)\n([^]*?)^```$|(?![^]))/gm)];
  return pieces.flatMap(([, prose = '', language, code = '']): Step[] => {
    if (prose.includes('```')) throw new Error(`a fence that is indented or not closed: ${prose}`);
    const copies = [...prose.replace(/\s+/g, ' ').matchAll(/Copy the folder `(\w+)` from a to b and c/g)];
    const onlyWith = setups.find((setup) => prose.includes(`**With ${setup},**`));
    return [
      ...copies.map(([, folder = '']): Copy => ({ kind: 'copy', folder })),
      ...(language === undefined ? [] : stepsOfBlock(language, code, onlyWith)),
    ];
  });
}

function stepsOfBlock(language: string, code: string, onlyWith: Setup | undefined): Step[] {
  const name = /^(?:\/\/|#) (\w+\.(?:mjs|sh))\n/.exec(code)?.[1];
  if (language !== 'console' && name !== undefined) return [{ kind: 'save', name, code }];
  return code.split(/^(?=\w*\$ )/m).map((text): Command => {
    const found = /^(a|b|c|all|)\$ (.*)\n([^]*)$/.exec(text);
    if (language !== 'console' || found === null) throw new Error(`neither a named file nor a command: ${text}`);
    const [, prompt, line = '', output = ''] = found;
    const at = machines.filter((machine) => prompt === 'all' || machine === (prompt || 'a'));
    return { kind: 'command', at, line, output, onlyWith };
  });
}

/** Matches exactly what the page shows, where `…` stands for any text within a line. */
export function patternOf(shown: string): RegExp {
  return new RegExp(`^${shown.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&').replaceAll('…', '.+')}$`);
}
