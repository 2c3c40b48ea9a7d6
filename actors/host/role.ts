/** What a process does in its domain, as far as its spawns have shown. One that only calls gets no vote: see node/guest.ts. */
export class Role {
  #hasCalled = false;
  #hasMember = false;
  /** Set while the node is a guest. It makes a voter of the node, which now holds this group. */
  promote: ((group: string) => void) | undefined;
  /** Called when a process that has spawned nothing so far says `replica: false`. */
  onFirstCall: (() => void) | undefined;

  /** True while the node goes without a vote, because it only calls. */
  get isGuest(): boolean {
    return this.promote !== undefined;
  }

  /** True if all spawns so far have said `replica: false`, and there was one. */
  get onlyCalls(): boolean {
    return this.#hasCalled && !this.#hasMember;
  }

  /** Notes a spawn that could have said `replica: false`. */
  noteSpawn(group: string, isReplica: boolean): void {
    if (isReplica) return this.noteMember(group, 'replicated');
    if (!this.#hasCalled && !this.#hasMember) this.onFirstCall?.();
    this.#hasCalled = true;
  }

  /** Notes a new member. A tool without a replica joins only the group of its clients. */
  noteMember(group: string, kind: 'replicated' | 'plain'): void {
    if (kind === 'plain' && group.endsWith('+clients')) return this.noteSpawn(group, false);
    this.#hasMember = true;
    if (kind === 'replicated') this.promote?.(group);
  }
}
