/** A queue: its counts, its jobs by state, and one job. It begins with the failed jobs, if there are any. */
import type { JobStage } from '../../../groups/admin/requests.js';
import type { JobValue, ShownJob } from '../data.js';
import { Browser, type ListPage, pageRows, type Place, type Shown } from './browser.js';
import { head } from './columns.js';
import { confirmed, facts, type Panel, textBlock, valueBlock } from './data-parts.js';
import { button, el } from './dom.js';
import { counted, labelOf, timeOf } from './spelling.js';

const states: readonly JobStage[] = ['failed', 'running', 'waiting', 'delayed', 'done'];
/** The ids in one request. */
const batchMax = 1000;

/** See the top of this file. */
export class QueueView extends Browser {
  constructor(panel: Panel) {
    super(panel, 'Jobs', 'Id');
  }

  protected async readPage(place: Place): Promise<ListPage> {
    const { name, counts, isPaused } = await this.panel.ask('jobs.describe', null);
    // a refresh stays with the state that the first page has chosen
    const state = (place.filter ||= states.find((each) => counts[each] > 0) ?? 'failed') as JobStage;
    const { jobs, ...page } = await this.panel.ask('jobs.list', { state, offset: place.offset, limit: pageRows });
    const paused = el('strong', { class: 'warn' }, 'is paused: no job starts');
    return {
      ...page,
      title: el('span', {}, `Queue ${labelOf(name)} `, isPaused ? paused : 'is not paused'),
      parts: [el('div', { class: 'tools' }, ...this.#buttons(state, counts, isPaused))],
      rows: jobs.map(({ id }) => ({ id, label: labelOf(id) })),
      columns: {
        heads: [head('Added'), head('Attempts', true), head('Priority', true), head('Reason')],
        cells: jobs.map(({ addedAt, attempt, priority, error }) => [
          el('td', {}, timeOf(addedAt)),
          ...[attempt, priority].map((figure) => el('td', { class: 'number' }, String(figure))),
          el('td', {}, error ?? ''),
        ]),
      },
      ifEmpty: place.before ? 'No more jobs.' : `No job is ${state}.`,
    };
  }

  #buttons(shown: JobStage, counts: Readonly<Record<JobStage, number>>, isPaused: boolean): HTMLElement[] {
    const { ask, change, canChange } = this.panel;
    const tabs = states.map((state) =>
      button(`${counts[state].toLocaleString('en')} ${state}`, () => this.turnTo({ filter: state, offset: 0 }), {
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

  protected async readDetail(id: string): Promise<Shown> {
    const { job, isCurrent } = await this.panel.ask('jobs.get', { id });
    const parts = job ? this.#partsOf(job) : [el('p', {}, 'The queue does not have this job any more.')];
    return { title: `Job ${labelOf(id)}`, isCurrent, parts };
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
