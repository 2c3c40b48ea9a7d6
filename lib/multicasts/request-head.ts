/** The header that the contact member puts before a batch of requests when it multicasts them. */
import type { RequestHead } from '../events.js';
import type { NodeId } from '../ids.js';
import { recentNamesMax } from '../limits.js';
import { Malformed, Reader, Writer } from '../wire/bytes.js';
import { recurring, text } from '../wire/schema.js';

const client = recurring(text<NodeId>(512), recentNamesMax);
const w = new Writer();
const wantsReplyFlag = 1;
const voidFlag = 2;
const wantsOneFlag = 4;

/** A request's bytes with its head before them. The flags come first: see {@link makeVoid}. */
export function withHead(head: RequestHead, payload: Uint8Array): Uint8Array {
  w.clear();
  w.u8((head.wantsReply ? wantsReplyFlag : 0) | (head.isVoid ? voidFlag : 0) | (head.wantsOne ? wantsOneFlag : 0));
  w.varint(head.number);
  w.varint(head.lowest);
  client.write(w, head.client);
  return w.followedBy(payload);
}

/** Reads the head off a request; null if the bytes have none. The result is the same at every member. */
export function readHead(bytes: Uint8Array): { readonly head: RequestHead; readonly length: number } | null {
  try {
    const r = new Reader(bytes);
    const flags = r.u8();
    const head = {
      number: r.varint(),
      lowest: r.varint(),
      client: client.read(r),
      wantsReply: (flags & wantsReplyFlag) !== 0,
      isVoid: (flags & voidFlag) !== 0,
      wantsOne: (flags & wantsOneFlag) !== 0,
      repeated: false,
      contact: 0,
    };
    // the numbers of its batch must stay whole
    return head.number > 2 ** 53 - 2 ** 32 ? null : { head, length: r.at };
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
    return null;
  }
}

/** Marks a request that is about to be sent, so that it takes no effect. */
export function makeVoid(bytes: Uint8Array): void {
  bytes[0] = (bytes[0] as number) | voidFlag;
}

/** The head of the request that comes so many places later in the same batch. */
export function headAfter(
  { number, lowest, client, wantsReply, isVoid, wantsOne, contact }: RequestHead,
  places: number,
): RequestHead {
  return { number: number + places, lowest, client, wantsReply, isVoid, wantsOne, repeated: false, contact };
}

/** True if a request can go without a head behind another. */
export function mayShareHead(
  before: RequestHead,
  { client, number, lowest, wantsReply, wantsOne, isVoid }: RequestHead,
): boolean {
  if (number !== before.number + 1 || client !== before.client || lowest !== before.lowest) return false;
  return wantsReply === before.wantsReply && wantsOne === before.wantsOne && isVoid === before.isVoid;
}

/** True if the client waits for a word of the actor: its reply, or only its verdict (rule Z17). */
export function isAwaited({ wantsReply, wantsOne, isVoid }: RequestHead): boolean {
  return wantsReply || (wantsOne && !isVoid);
}

/** True for the `ask` of a member, which multicasts it itself. Other requests come from outside, through a contact. */
export function isQuestionOfMember({ lowest }: Pick<RequestHead, 'lowest'>): boolean {
  return lowest === 0;
}
