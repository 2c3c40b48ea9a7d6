/** The deletions of groups that are under way at a node: see deleting.ts. */

/** The deletions at one node. They outlast its incarnations, as the files do. */
export class Deletions {
  /** The deletion markers that the node has joined. */
  readonly markers = new Set<string>();
  readonly #lastSteps = new Map<string, Promise<unknown>>();

  /** Runs a step that closes or removes files of these groups, after their earlier steps. */
  tidy(groups: readonly string[], step: () => Promise<void>, failed: (error: unknown) => unknown): void {
    const steps = this.#lastSteps;
    const done = Promise.all(groups.flatMap((group) => steps.get(group) ?? []))
      .then(step)
      .catch(failed);
    for (const group of groups) steps.set(group, done);
    void done.then(() => groups.forEach((group) => steps.get(group) === done && steps.delete(group)));
  }

  /** Resolves when a group's steps have ended, and never rejects. Undefined if it has none. */
  untilTidied(group: string): Promise<unknown> | undefined {
    return this.#lastSteps.get(group);
  }
}
