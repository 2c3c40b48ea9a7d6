/** Whether a member's actor is at work. It applies its mailbox in *batches*, and has at most one at a time. */

/** The present batch of a member: see member/pipeline/batch.ts. */
export class MailboxBatch {
  #state: 'none' | 'runnable' | 'running' = 'none';
  #awaited: Promise<void> | undefined;

  /** `runnable`: the member waits in the run loop. `running`: it applies items, and perhaps awaits its function. */
  get state(): 'none' | 'runnable' | 'running' {
    return this.#state;
  }

  /** The promise for which a running batch waits. */
  get awaited(): Promise<void> | undefined {
    return this.#awaited;
  }

  /** Notes that the member is about to be queued in the run loop. False if it is queued or running already. */
  becomeRunnable(): boolean {
    if (this.#state !== 'none') return false;
    this.#state = 'runnable';
    return true;
  }

  /** Notes that the run loop has started the batch. */
  becomeRunning(): void {
    this.#state = 'running';
  }

  /** Notes that the running batch waits for this promise. */
  suspend(pending: Promise<void>): void {
    this.#awaited = pending;
  }

  /** Ends the wait for this promise. False if the batch has given it up already. */
  resume(pending: Promise<void>): boolean {
    if (this.#awaited !== pending) return false;
    this.#awaited = undefined;
    return true;
  }

  /** Ends the batch, and abandons the promise for which it waits, if any. */
  end(): void {
    this.#state = 'none';
    this.#awaited = undefined;
  }
}
