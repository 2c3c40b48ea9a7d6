/** A run with two types of objects, and the load on them. */
import type { Ref } from 'nact';
import { InvalidOption, readiness } from '../../../../actors/index.js';
import { CallFailed, NotUnique } from '../../../../actors/objects/index.js';
import type { TestNode } from '../../../../actors/testkit/node.js';
import { between, chance, pick } from '../../../../transport/simulation/random.js';
import { Cluster } from '../cluster.js';
import { spawnRelease, type Style, type Types } from './program.js';
import { type Release, typeNames } from './releases.js';
import { drawWrite, makeWrite, type Write } from './writes.js';

/** One run. */
export class ShapesWorld extends Cluster<Release, Types> {
  readonly writes: Write[] = [];
  /** True while a process runs that cannot read all stored objects. Pages may lack those. */
  hasBlindProcess = false;
  readonly #style: Style = { isStrict: chance(this.random, 0.5), hasWholePrevious: chance(this.random, 0.3) };
  /** The writes without an answer, with their callers. */
  readonly #open = new Map<Write, TestNode<Types>>();

  protected spawn(system: Ref<never>, release: Release): Types {
    return spawnRelease(system, this.plan, this.#style, release, (what, detail) => this.note(what, detail));
  }

  /** True if no running process waits for a write. */
  get isQuiet(): boolean {
    return [...this.#open.values()].every((node) => !this.domain.nodes.includes(node));
  }

  /** Makes two writes, and sometimes a query, from some nodes. The first writes of a run come before any of these. */
  call(): void {
    const { domain, random, writes } = this;
    if (writes.length === 0) return;
    for (const node of [pick(random, domain.nodes), pick(random, domain.nodes)])
      this.write(drawWrite(random, this.programs.get(node.name)!, 100 + writes.length), node);
    if (chance(random, 0.15)) this.#list(pick(random, domain.nodes));
  }

  /** Makes some writes, and leaves them under way. */
  async burst(): Promise<void> {
    for (let i = 0; i < 3; i++) this.call();
    await this.domain.advance(between(this.random, 0, pick(this.random, [2, 20])));
  }

  /** Makes one write, and keeps what its caller is told. */
  write(drawn: Omit<Write, 'id'>, node = pick(this.random, this.domain.nodes)): void {
    const write: Write = { ...drawn, id: `w${this.writes.length}` };
    const release = this.programs.get(node.name)!;
    const detail = `${JSON.stringify(write)} from release ${release.number} at ${node.id}`;
    this.writes.push(write);
    this.#open.set(write, node);
    const confirm = (): void => {
      write.outcome = 'confirmed';
      write.confirmedAt = this.writes.length;
      this.note(`confirmed writes by ${write.kind}`, detail);
    };
    const fail = (error: unknown): void => {
      const refusal = refusalIn(error);
      if (refusal) write.outcome = 'refused';
      else if (!(error instanceof CallFailed)) this.faults.push(`${write.id} has failed with ${String(error)}`);
      this.note(
        refusal ? `writes refused ${refusal}` : 'writes with an unknown outcome',
        `${detail}: ${String(error)}`,
      );
    };
    void makeWrite(node.actors, release, write)
      .then(confirm, fail)
      .then(() => this.#open.delete(write));
  }

  /** This operator asks `canStop` before it replaces a node, also by a kill. */
  override async restart(name: string, release?: Release, isKilled?: boolean): Promise<void> {
    await this.untilStoppable(name);
    await super.restart(name, release, isKilled);
  }

  /** Keeps calling until a node may be stopped. */
  untilStoppable(name: string): Promise<void> {
    return this.until(`canStop at ${name}`, () => readiness(this.domain.node(name).system).canStop);
  }

  /** Keeps calling until the promise settles. */
  async during<Result>(what: string, promise: Promise<Result>): Promise<Result> {
    let isSettled = false;
    const settle = (): boolean => (isSettled = true);
    promise.then(settle, settle);
    await this.until(what, () => isSettled);
    return promise;
  }

  /** A page must have each object with a write that was confirmed before the query began. */
  #list({ actors, id }: TestNode<Types>): void {
    const type = pick(this.random, typeNames);
    const due = this.writes.filter((write) => write.type === type && write.outcome === 'confirmed');
    const wasBlind = this.hasBlindProcess;
    const { list } = actors[type].index('byRank');
    list().then(
      ({ items, isIncomplete }) => {
        this.note(isIncomplete ? 'incomplete pages' : 'pages under load', `of ${type} at ${id}`);
        const lacking = due.find(({ key }) => !items.some((item) => item.key === key));
        if (isIncomplete && !wasBlind && !this.hasBlindProcess) this.faults.push(`a page of ${type} is incomplete`);
        if (lacking && !isIncomplete) this.faults.push(`a page of ${type} lacks ${lacking.key}, and does not say so`);
      },
      (error: unknown) => {
        if (!(error instanceof CallFailed)) this.faults.push(`a query of ${type} has failed with ${String(error)}`);
        this.note('queries that failed', `of ${type} at ${id}: ${String(error)}`);
      },
    );
  }
}

/** Why a write has certainly had no effect. */
function refusalIn(error: unknown): string | undefined {
  if (error instanceof NotUnique) return 'as not unique';
  if (error instanceof CallFailed) return error.mayHaveTakenEffect ? undefined : `as ${error.code}`;
  if (!(error instanceof Error) || error.name !== InvalidOption.name) return undefined;
  if (!error.message.includes('the schema refuses')) return undefined;
  return error.message.includes('no such field') ? 'for an unknown field' : 'for the type of a field';
}
