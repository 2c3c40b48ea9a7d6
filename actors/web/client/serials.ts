/**
 * Numbers a client's calls. A call's *serial* also says which earlier calls are closed, so that the servers can drop their
 * results. It travels as the idempotency key, which every gateway and every rule of CORS lets pass.
 */

/** So many slow calls hold no other back. Their numbers fit into a key of 255 characters. */
const listedMax = 20;

/** The serials of one client. */
export class Serials {
  #client: string | undefined;
  #last = 0;
  /** In ascending order. */
  readonly #open = new Set<number>();

  /** Opens a call. See docs/reference/wire.md for the text. */
  open(): { readonly number: number; readonly text: string } {
    this.#client ??= randomId();
    this.#last += 1;
    const number = this.#last;
    const listed: number[] = [];
    for (const each of this.#open.add(number)) if (listed.push(each) > listedMax) break;
    // the last one stands for all from there on
    while (listed.at(-2) === (listed.at(-1) as number) - 1) listed.pop();
    return { number, text: `serial:${this.#client}:${number}:${listed.map((each) => number - each).join('.')}` };
  }

  /** The client will not repeat this call. */
  close(number: number): void {
    this.#open.delete(number);
  }
}

/** `randomUUID` would need HTTPS. */
export function randomId(): string {
  return Array.from(crypto.getRandomValues(new Uint32Array(4)), (part) => part.toString(36).padStart(7, '0')).join('');
}
