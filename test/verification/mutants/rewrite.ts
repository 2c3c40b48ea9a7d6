/** The runner's `--rewrite`: brings the lists to today's names and files, and pins each mutant anew. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import ts from 'typescript';
import { library, lists, pinsFile, readPins } from './build.js';
import type { Mutant } from './list.js';
import { match } from './matcher.js';
import { type Edit, formatPins, keyOf, makePin } from './pins.js';

const fields = ['file', 'find', 'replace'] as const;

/**
 * The source of a list with other texts. `edits` has them by the key of the old ones. An entry is recognized if its
 * three texts are plain literals; the keys of those that were rewritten are added to `done`.
 */
export function rewriteList(text: string, edits: ReadonlyMap<string, Edit>, done: Set<string>): string {
  const source = ts.createSourceFile('list.ts', text, ts.ScriptTarget.Latest, true);
  const changes: { readonly literal: ts.StringLiteralLike; readonly value: string }[] = [];
  const visit = (node: ts.Node): void => {
    node.forEachChild(visit);
    if (!ts.isObjectLiteralExpression(node)) return;
    const [file, find, replace] = fields.map((field) => literalOf(node, field));
    if (file === undefined || find === undefined || replace === undefined) return;
    const key = keyOf({ file: file.text, find: find.text, replace: replace.text });
    const edit = edits.get(key);
    if (edit === undefined) return;
    done.add(key);
    const literals = { file, find, replace };
    changes.push(...fields.map((field) => ({ literal: literals[field], value: edit[field] })));
  };
  visit(source);
  return changes
    .filter(({ literal, value }) => literal.text !== value)
    .sort((one, other) => other.literal.pos - one.literal.pos)
    .reduce((all, { literal, value }) => {
      const quoted = ts.isStringLiteral(literal)
        ? JSON.stringify(value)
        : `\`${value.replace(/[\\`]|\$\{/g, '\\$&')}\``;
      return all.slice(0, literal.getStart()) + quoted + all.slice(literal.end);
    }, text);
}

function literalOf(entry: ts.ObjectLiteralExpression, field: string): ts.StringLiteralLike | undefined {
  const property = entry.properties.filter(ts.isPropertyAssignment).find(({ name }) => name.getText() === field);
  return property !== undefined && ts.isStringLiteralLike(property.initializer) ? property.initializer : undefined;
}

/** Writes the lists and the pins. Prints each mutant that it cannot place, and returns false then; that one keeps its pin. */
export function rewrite(mutants: readonly Mutant[]): boolean {
  const code = library();
  const oldPins = readPins();
  const faults: string[] = [];
  const matches = mutants.map((mutant) => {
    try {
      return { mutant, today: match(code, oldPins, mutant) };
    } catch (error) {
      faults.push(`${mutant.name}: ${(error as Error).message}`);
      return { mutant, today: undefined };
    }
  });

  const edits = new Map<string, Edit>();
  for (const { mutant, today } of matches) if (today && keyOf(today) !== keyOf(mutant)) edits.set(keyOf(mutant), today);
  const done = new Set<string>();
  for (const name of readdirSync(lists).filter((each) => /(?<!\.test)\.ts$/.test(each))) {
    const file = path.join(lists, name);
    const before = readFileSync(file, 'utf8');
    const after = rewriteList(before, edits, done);
    if (after !== before) writeFileSync(file, after);
  }

  const pins = new Map<string, readonly string[]>();
  for (const { mutant, today } of matches) {
    const key = keyOf(mutant);
    const isLeft = edits.has(key) && !done.has(key);
    if (isLeft)
      faults.push(`${mutant.name}: its texts are no plain literals; write ${JSON.stringify(today, [...fields])}`);
    const isPlaced = today !== undefined && !isLeft;
    const pin = isPlaced ? makePin(code, today.place, today.replace) : oldPins.get(key);
    if (pin !== undefined) pins.set(isPlaced ? keyOf(today) : key, pin);
    else if (isPlaced) console.log(`${mutant.name}: no pin, as its text cuts a token or its whole file has a twin`);
  }
  writeFileSync(pinsFile, formatPins(pins));
  for (const fault of faults) console.error(fault);
  console.log(
    `${done.size} of ${mutants.length} mutants rewritten, ${faults.length} left to mend; now format and build`,
  );
  return faults.length === 0;
}
