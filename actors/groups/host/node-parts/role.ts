/** What a process does in its domain, as far as its spawns have shown. See node/voting-caller.ts. */
export class Role {
  #hasCalled = false;
  #hasMember = false;
  /** Called when a process that has spawned nothing so far says `replica: false`. */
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
