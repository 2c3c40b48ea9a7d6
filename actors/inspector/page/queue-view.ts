/** A queue: its counts, its jobs by state, and one job. It begins with the failed jobs, if there are any. */
import type { JobStage } from '../../operating/requests.js';
import type { JobValue, ShownJob } from '../data-format.js';
import {
  Browser,
  confirmed,
  type DataView,
  facts,
  latestOnly,
  pageRows,
  type Panel,
  replace,
  staleness,
  textBlock,
  valueBlock,
} from './data-parts.js';
import { button, el } from './dom.js';
import { counted, labelOf, timeOf } from './spelling.js';

const states: readonly JobStage[] = ['failed', 'running', 'waiting', 'delayed', 'done'];
/** The ids in one request. */
const batchMax = 1000;

/** Where a page of jobs begins. */
interface JobCursor {
  readonly state: JobStage;
  readonly offset: number;
  readonly before: JobCursor | null;
}

/** See the top of this file. */
export class QueueView implements DataView {
  readonly element: HTMLElement;
  readonly #head = el('div', { tabindex: -1, role: 'group', 'aria-label': 'Queue' });
  readonly #browser = new Browser('Jobs', (id) =>
    this.panel.run(() => this.#read(id).then(() => this.#browser.enter())),
  );
  readonly #latestJobs = latestOnly();
  readonly #latestJob = latestOnly();
  #place: JobCursor | null = null;

  constructor(private readonly panel: Panel) {
    this.element = el('div', {}, this.#head, this.#browser.element);
  }

  async refresh(): Promise<void> {
    await this.#list(this.#place);
    if (this.#browser.chosen !== null) await this.#read(this.#browser.chosen);
  }

  #list(wanted: JobCursor | null): Promise<void> {
    const { ask } = this.panel;
    const read = ask('jobs.describe', null).then(async (queue) => {
      const first = states.find((state) => queue.counts[state] > 0) ?? 'failed';
      const place = wanted ?? { state: first, offset: 0, before: null };
      return {
        queue,
        place,
        ...(await ask('jobs.list', { state: place.state, offset: place.offset, limit: pageRows })),
      };
    });
    return this.#latestJobs(read, ({ queue: { name, counts, isPaused }, place, jobs, hasMore, isCurrent }) => {
      const { state, offset, before } = (this.#place = place);
      const paused = el('strong', { class: 'warn' }, 'is paused: no job starts');
      const title = el('p', {}, `Queue ${labelOf(name)} `, isPaused ? paused : 'is not paused');
      const figures = el('div', { class: 'figures' }, title, ...staleness(isCurrent));
      replace(this.#head, [figures, el('div', { class: 'tools' }, ...this.#buttons(state, counts, isPaused))]);
      const rows = jobs.map(({ id, error }) => ({ id, label: labelOf(id), note: error ?? '' }));
      this.#browser.showRows(rows, offset, before ? 'No more jobs.' : `No job is ${state}.`, {
        Previous: before && this.#turnTo(before),
        Next: hasMore ? this.#turnTo({ state, offset: offset + jobs.length, before: place }) : null,
      });
    });
  }

  #turnTo(place: JobCursor): () => void {
    return () => this.panel.run(() => this.#list(place));
  }

  #buttons(shown: JobStage, counts: Readonly<Record<JobStage, number>>, isPaused: boolean): HTMLElement[] {
    const { ask, change, canChange } = this.panel;
    const tabs = states.map((state) =>
      button(`${counts[state].toLocaleString('en')} ${state}`, this.#turnTo({ state, offset: 0, before: null }), {
        'aria-pressed': String(state === shown),
        'data-key': state,
      }),
    );
    if (!canChange) return tabs;
    const toggle = async (): Promise<string> => {
      await ask(isPaused ? 'jobs.resume' : 'jobs.pause', null);
      return isPaused ? 'The queue runs again.' : 'The queue is paused. Jobs that run go on.';
    };
    const retryAll = button('Retry all failed', () => change(() => this.#retryAll()), { 'data-key': 'all' });
    return [
      ...tabs,
      button(isPaused ? 'Resume queue' : 'Pause queue', () => change(toggle), { class: 'at-end', 'data-key': 'pause' }),
      ...(counts.failed > 0 ? [retryAll] : []),
    ];
  }

  /** It takes the ids first, so a job that fails again is not retried without end. */
  async #retryAll(): Promise<string | null> {
    const { ask } = this.panel;
    const ids = new Set<string>();
    for (let [offset, isMore] = [0, true]; isMore;) {
      const { jobs, hasMore } = await ask('jobs.list', { state: 'failed', offset, limit: batchMax });
      for (const { id } of jobs) ids.add(id);
      [offset, isMore] = [offset + jobs.length, hasMore];
    }
    if (ids.size === 0) return 'No job is failed any more.';
    if (!(await confirmed(`Run ${counted(ids.size, 'failed job')} again?`, 'Retry'))) return null;
    let count = 0;
    for (const rest = [...ids]; rest.length > 0;)
      count += (await ask('jobs.retry', { ids: rest.splice(0, batchMax) })).length;
    return `Retried ${counted(count, 'job')}.`;
  }

  #read(id: string): Promise<void> {
    return this.#latestJob(this.panel.ask('jobs.get', { id }), ({ job, isCurrent }) => {
      const parts = job ? this.#partsOf(job) : [el('p', {}, 'The queue does not have this job any more.')];
      this.#browser.showDetail(id, `Job ${labelOf(id)}`, [...staleness(isCurrent), ...parts]);
    });
  }

  #partsOf(job: ShownJob): HTMLElement[] {
    const { panel } = this;
    const { id, state, attempt, priority, addedAt, dueAt, error, stack, cause } = job;
    const value = (title: string, field: JobValue): HTMLElement[] => {
      const readWhole = async () => (await panel.ask('jobs.get', { id, isWhole: true })).job?.[field];
      return job[field] ? [valueBlock(panel, title, job[field], readWhole)] : [];
    };
    // a cause that is a text has lines of its own
    const causeText = cause?.json.startsWith('"') && !cause.isCut ? (JSON.parse(cause.json) as string) : null;
    return [
      facts({
        ...{ State: state, Attempts: String(attempt), Priority: String(priority), Added: timeOf(addedAt) },
        ...(state === 'delayed' && { Due: timeOf(dueAt) }),
      }),
      ...(panel.canChange ? [el('div', { class: 'tools' }, ...this.#stepsFor(job))] : []),
      ...(error === null ? [] : [textBlock('Reason', error)]),
      ...value('Data', 'data'),
      ...(stack === null ? [] : [textBlock('Stack', stack)]),
      ...(causeText === null ? value('Cause', 'cause') : [textBlock('Cause', causeText)]),
      ...[...value('Progress', 'progress'), ...value('Result', 'result')],
    ];
  }

  #stepsFor({ id, state }: ShownJob): HTMLElement[] {
    const { ask, change } = this.panel;
    const [ids, job] = [[id], `the job ${labelOf(id)}`];
    const step = (verb: string, done: string, question: string | null, act: () => Promise<readonly string[]>) => {
      const work = async (): Promise<string | null> => {
        if (question !== null && !(await confirmed(question, verb))) return null;
        if ((await act()).length === 0) throw new Error(`Nothing has changed: ${job} is not ${state} any more.`);
        return `${done} ${job}.`;
      };
      return button(verb, () => change(work), { class: question !== null && 'bad', 'data-key': verb });
    };
    const force = state === 'running';
    const warning = force ? ' It is running, and is told to stop.' : '';
    const retry = step('Retry', 'Retried', null, () => ask('jobs.retry', { ids }));
    const cancel = step('Cancel job', 'Cancelled', `Cancel ${job}?${warning}`, () => ask('jobs.cancel', { ids }));
    const remove = step('Remove', 'Removed', `Remove ${job} with its data?${warning}`, () =>
      ask('jobs.remove', { ids, force }),
    );
    return state === 'done' ? [remove] : [state === 'failed' ? retry : cancel, remove];
  }
}
