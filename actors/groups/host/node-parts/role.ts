/**
 * Whether a process holds replicas or is only a client, as far as its spawns have shown. node/voting-caller.ts warns of
 * a client that votes.
 */
export class Role {
  #hasCalled = false;
  #hasMember = false;
  /** Called if the first spawn of the process says `replica: false`. */
  onFirstCall: (() => void) | undefined;

  /** True if all spawns so far have said `replica: false`, and there was one. */
  get onlyCalls(): boolean {
    return this.#hasCalled && !this.#hasMember;
  }

  /** Notes a spawn that could have said `replica: false`. */
  noteSpawn(isReplica: boolean): void {
    const isFirst = !this.#hasCalled && !this.#hasMember;
    if (isReplica) this.#hasMember = true;
    else this.#hasCalled = true;
    if (isFirst && !isReplica) this.onFirstCall?.();
  }

  /** Notes a new member. A tool without a replica joins only the group of its clients. */
  noteMember(group: string, kind: 'replicated' | 'plain'): void {
    this.noteSpawn(kind === 'replicated' || !group.endsWith('+clients'));
  }
}
