/** Effects as commits and logs hold them. The basic and the frequent ones are tuples; others stay records. */
import type { Codec } from '../../groups/api/index.js';
import { pack, type Packed, unpack } from '../../storage/codec/packed.js';
import type { Term } from '../../sharding/layer.js';
import type { Answer } from '../model/answer.js';
import { assertNever } from '../model/assert.js';
import type { Dependent, InnerOrigin } from '../model/origin.js';
import type { Receipt } from './records/receipts.js';
import type { BoxName, Effect, EffectOf, Memo, Slot } from './records/shard.js';

type Tuple =
  | ['state', data: Packed]
  | ['remove']
  | ['send', group: string, message: Packed]
  | ['after', at: number, call: Packed, name: string | undefined, every?: number | undefined]
  | ['emit', event: Packed]
  | ['take', box: BoxName, slot: Slot]
  | [
      'fail',
      box: BoxName,
      slot: Slot,
      why: string,
      retryAt: number | undefined,
      name?: string | undefined,
      lead?: string,
    ]
  | ['answer', client: string, number: number, lowest: number, ...Answer]
  | ['forget', client: string, lowest: number]
  | ['memo', id: string, memo: Memo]
  | ['release', id: string]
  | ['listing', before: string, after: string]
  | ['count', more: 1 | -1]
  | ['receipt' | 'new-receipt', user: string, id: string, receipt: Receipt]
  | ['paged-receipt', user: string, id: string, digest: string, ...Answer, until: number, lead: string | undefined]
  | ['drop', ...ids: string[]]
  | ['tick', ...absent: string[]];

/** The effects of one key that take place together. */
export type Commit = readonly (Tuple | Effect)[];

/** A term of a shard of objects. */
export type ObjectTerm = Term<Packed | undefined, object, Commit>;

const encoders: { readonly [Kind in Tuple[0] & Effect['kind']]: (effect: EffectOf<Kind>) => Tuple } = {
  state: ({ data }) => ['state', data],
  remove: () => ['remove'],
  send: ({ group, message }) => ['send', group, message],
  after: ({ at, call, name, every }) => ['after', at, call, name, every],
  emit: ({ event }) => ['emit', event],
  take: ({ box, slot }) => ['take', box, slot],
  fail: ({ box, slot, why, retryAt, name, lead }) =>
    lead === undefined ? ['fail', box, slot, why, retryAt, name] : ['fail', box, slot, why, retryAt, name, lead],
  answer: ({ client, number, lowest, answer }) => ['answer', client, number, lowest, answer[0], answer[1]],
  forget: ({ client, lowest }) => ['forget', client, lowest],
  memo: ({ id, memo }) => ['memo', id, memo],
  release: ({ id }) => ['release', id],
  receipt: ({ user, id, receipt }) => ['receipt', user, id, receipt],
  'new-receipt': ({ user, id, receipt }) => ['new-receipt', user, id, receipt],
  listing: ({ before, after }) => ['listing', before, after],
  count: ({ more }) => ['count', more],
  drop: ({ ids }) => ['drop', ...ids],
  tick: ({ absent }) => ['tick', ...absent],
};

/** An effect as a commit holds it. */
export function encodeEffect(effect: Effect): Commit[number] {
  return encoders[effect.kind as keyof typeof encoders]?.(effect as never) ?? effect;
}

/** The reverse of {@link encodeEffect}. */
export function decodeEffect(form: Commit[number]): Effect {
  if (!Array.isArray(form)) return form;
  switch (form[0]) {
    case 'state':
      return { kind: 'state', data: form[1] };
    case 'answer':
      return { kind: 'answer', client: form[1], number: form[2], lowest: form[3], answer: [form[4], form[5]] };
    case 'remove':
      return { kind: 'remove' };
    case 'send':
      return { kind: 'send', group: form[1], message: form[2] };
    case 'after':
      return { kind: 'after', at: form[1], call: form[2], name: form[3], every: form[4] };
    case 'emit':
      return { kind: 'emit', event: form[1] };
    case 'take':
      return { kind: 'take', box: form[1], slot: form[2] };
    case 'fail':
      return {
        kind: 'fail',
        box: form[1],
        slot: form[2],
        why: form[3],
        retryAt: form[4],
        name: form[5],
        lead: form[6],
      };
    case 'forget':
      return { kind: 'forget', client: form[1], lowest: form[2] };
    case 'memo':
      return { kind: 'memo', id: form[1], memo: form[2] };
    case 'release':
      return { kind: 'release', id: form[1] };
    case 'listing':
      return { kind: 'listing', before: form[1], after: form[2] };
    case 'count':
      return { kind: 'count', more: form[1] };
    case 'receipt':
    case 'new-receipt':
      return { kind: form[0], user: form[1], id: form[2], receipt: form[3] };
    case 'paged-receipt': {
      const [, user, id, digest, kind, data, until, lead] = form;
      const receipt: Receipt = { digest, answer: [kind, data], until, ...(lead !== undefined && { lead }) };
      return { kind: 'new-receipt', user, id, receipt, isPaged: true };
    }
    case 'drop':
      return { kind: 'drop', ids: form.slice(1) };
    case 'tick':
      return { kind: 'tick', absent: form.slice(1) };
    default:
      return assertNever(form);
  }
}

/** The field `root` of a call's memo: the ref and the id of each dependent, in one flat list. */
export function packDependents(codec: Codec, { root, dependents = [] }: InnerOrigin): Packed | undefined {
  const flat = [...(root ?? []), ...dependents.flatMap(({ ref, id }) => [ref, id])];
  return flat.length > 0 ? pack(codec, flat) : undefined;
}

/** The reverse of {@link packDependents}. */
export function dependentsIn(codec: Codec, root: Packed): Dependent[] {
  const flat = unpack(codec, root) as unknown[];
  return flat.flatMap((ref, at) => (at % 2 === 0 ? [{ ref, id: flat[at + 1] as Dependent['id'] }] : []));
}
