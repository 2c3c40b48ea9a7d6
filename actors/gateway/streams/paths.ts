/** What a client names to subscribe: `NAME/KEY`, `NAME:events:ID/KEY` or `NAME:presence:ENTRY/KEY`. */
import type { Exposure } from '../exposing.js';
import { split } from '../input.js';
import { jsonOf } from '../json.js';
import { Problem, quoted } from '../problem.js';
import type { StreamsHost } from './host.js';

/** The parts of such a text. */
export interface Path {
  /** All but the argument. The events of the subscription name this. */
  readonly path: string;
  readonly name: string;
  /** The rule of `expose` that it needs. */
  readonly rule: 'watch' | 'events' | 'presence';
  readonly argument: string | undefined;
  readonly key: string | undefined;
}

/** A path that leads to something. */
export interface Target extends Path {
  readonly exposure: Exposure;
  readonly jsonOf: (value: unknown) => string;
}

/** Takes any text. */
export function pathIn(text: string): Path {
  const [head, key] = split(text);
  const [, name, rule, argument] = /^([\w-]+):(events|presence)(?::(.*))?$/s.exec(head) ?? [];
  if (name === undefined) return { path: text, name: head, rule: 'watch', argument, key };
  const path = `${name}:${rule as string}${text.slice(head.length)}`;
  return { path, name, rule: rule as Path['rule'], argument, key };
}

/** Throws a {@link Problem} unless the program has exposed it. */
export function targetOf(host: StreamsHost, path: Path): Target {
  const { name, rule } = path;
  const exposure = host.exposures.get(name);
  const lack = rule === 'watch' ? 'cannot be read or watched' : `is not exposed with the rule '${rule}'`;
  if (!exposure?.rules[rule]) throw new Problem('not-found', `${quoted(name)} ${lack}`);
  const onChanged = host.onChangedIn(rule === 'watch' ? name : `the ${rule} of ${name}`);
  return { ...path, exposure, jsonOf: (value) => jsonOf(value, onChanged) };
}
