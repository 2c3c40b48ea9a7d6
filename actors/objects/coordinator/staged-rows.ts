/** A table of the replica as its coordinator sees it: with the rows that it has staged, but that are not confirmed yet. */

/** The rows of one table. */
export class StagedRows<Row> {
  readonly #staged = new Map<string, { readonly row: Row | undefined }>();

  constructor(
    private readonly rounds: { whenConfirmed(then: () => void): void },
    private readonly applied: (id: string) => Row | undefined,
  ) {}

  /** The newest row with this id. */
  readonly get = (id: string): Row | undefined => {
    const draft = this.#staged.size > 0 ? this.#staged.get(id) : undefined;
    return draft ? draft.row : this.applied(id);
  };

  /** Call it after the effect that writes or removes the row is staged. */
  set(id: string, row: Row | undefined): void {
    const draft = { row };
    this.#staged.set(id, draft);
    this.rounds.whenConfirmed(() => {
      if (this.#staged.get(id) === draft) this.#staged.delete(id);
    });
  }
}
