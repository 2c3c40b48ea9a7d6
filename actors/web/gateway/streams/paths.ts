/**
 * What a client names to subscribe: `NAME/KEY`, `NAME:events:ID/KEY`, `NAME:rows:RANGE/KEY`, `NAME:presence:ENTRY/KEY` or
 * `NAME:query:PAGE`.
 */
import type { User } from '../../../objects/index.js';
import type { Exposure } from '../exposing.js';
import { checkedArray, decodedIfValid, parsed, split } from '../input.js';
import { jsonOf } from '../json.js';
import { Problem, quoted } from '../problem.js';
import type { Topic } from './feeds.js';
import type { StreamsServices } from './services.js';

const argumentLengthMax = 8192;

/** The parts of such a text. */
export interface Path {
  /** All but an argument that is no range or page. The events of the subscription name this. */
  readonly path: string;
  readonly name: string;
  /** The rule of `expose` that it needs. */
  readonly rule: 'watch' | 'events' | 'presence' | 'collections' | 'queries';
  readonly argument: string | undefined;
  readonly key: string | undefined;
}

/** A path that leads to something. Each watched key keeps one, so it has methods and no closures. */
export class Target implements Path, Topic {
  readonly path: string;
  readonly name: string;
  readonly rule: Path['rule'];
  readonly argument: string | undefined;
  readonly key: string;

  constructor(
    path: Path,
    readonly exposure: Exposure,
    private readonly services: StreamsServices,
  ) {
    this.path = path.path;
    this.name = path.name;
    this.rule = path.rule;
    this.argument = path.argument;
    this.key = path.key ?? '';
  }

  get source(): Topic['source'] {
    return this.exposure.source;
  }

  viewOf(state: unknown, user: User): string {
    return this.jsonOf(this.exposure.viewOf(state, user, this.key));
  }

  /** Warns once of a value that JSON changes. */
  jsonOf(value: unknown): string {
    const { rule, name, services } = this;
    return jsonOf(value, (what) => services.onChangedIn(rule === 'watch' ? name : `the ${rule} of ${name}`)(what));
  }
}

/** Takes any text. */
export function pathIn(text: string): Path {
  const [head, key] = split(text);
  const [, name, rule, argument] = /^([\w-]+):(events|presence|rows|query)(?::(.*))?$/s.exec(head) ?? [];
  if (name === undefined) return { path: text, name: head, rule: 'watch', argument, key };
  if (rule === 'rows') return { path: text, name, rule: 'collections', argument, key };
  if (rule === 'query') return { path: text, name, rule: 'queries', argument, key };
  const path = `${name}:${rule as string}${text.slice(head.length)}`;
  return { path, name, rule: rule as Path['rule'], argument, key };
}

/** Throws a {@link Problem} unless the program has exposed it. */
export function targetOf(services: StreamsServices, path: Path): Target {
  const { name, rule } = path;
  const exposure = services.exposures.get(name);
  const lack = rule === 'watch' ? 'cannot be read or watched' : `is not exposed with the rule '${rule}'`;
  if (!exposure?.rules[rule]) throw new Problem('not-found', `${quoted(name)} ${lack}`);
  return new Target(path, exposure, services);
}

/** The percent-encoded JSON in the path of a range or a page. Throws a {@link Problem}. */
export function argumentsIn({ argument = '' }: Path, depthMax: number): unknown[] {
  if (argument.length > argumentLengthMax)
    throw new Problem('too-large', `a range or a query may take ${argumentLengthMax} characters`);
  return checkedArray(parsed(Buffer.from(decodedIfValid(argument))), depthMax);
}
