/** An `AbortSignal` that is created lazily, because creating it costs more than the rest of a lock or a job. */
export class LateSignal {
  /** Why the work has to stop, if it has to. */
  loss: Error | undefined;
  #controller: AbortController | undefined;

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.loss) this.#controller.abort(this.loss);
    return this.#controller.signal;
  }

  lose(why: Error): void {
    this.loss ??= why;
    this.#controller?.abort(why);
  }
}
