/**
 * Tells from logs alone whether the sends between groups fit: a target has taken at least what its source knows to be
 * confirmed, and at most what the source has made. No function is needed, since a send leaves only after a marker that
 * lists it is on the source's disks. Only a source's present epoch counts: `force` may have cut an earlier one short.
 */
import type { LoggedView, LogRecord } from '../../../lib/durable/records.js';
import { replayOf } from '../../../lib/durable/replay.js';
import type { Delivery, ViewInfo } from '../../../lib/events.js';
import type { DomainId } from '../../../lib/ids.js';
import { type ConfigId, isBefore, momentOf } from '../../../lib/membership/restart/ledger.js';
import { takeOne } from '../../../lib/multicasts/deliveries.js';
import { addressOfPart, looksLikeShard } from '../../../lib/shard-names.js';
import { decode } from '../../storage/codec/decoder.js';
import { bodyOf, kindOf, kindOpen, kindRelayed, kindSent } from '../../storage/codec/internal.js';
import { isPage } from '../../storage/codec/page-mark.js';
import { versionIn } from '../../storage/codec/version-marks.js';
import { noRefs } from '../../storage/codec/wire-format.js';
import { ifPossible } from '../../storage/disk/failures.js';
import { counterKey, followView, SystemState, epochAt } from '../../groups/host/replica/system-state.js';
import { isListing } from '../../groups/member/composing/aligning.js';
import { PageReader } from '../../groups/member/composing/system-pages.js';
import { countSent, type MarkerBody, openBatch } from '../../groups/member/composing/receiving.js';
import { isInternal } from '../../groups/messages/payload.js';
import { takeFounding } from './founding-state.js';

/** What a log says about sends at its end. */
export interface Sends {
  view?: LoggedView;
  counters?: SystemState['counters'] | undefined;
  /** The group holds at most so many shards. Only its function knows of the splits since the snapshot. */
  width?: number | undefined;
  /** The names that the present epoch may have: only the function knows in which view it first sent. */
  readonly epochs: Set<string>;
  /** By target: the last send that is known to be made, and to be confirmed. */
  readonly made: Map<string, number>;
  readonly confirmed: Map<string, number>;
  /** False if a marker has released sends without listing them, as those in old logs do. */
  isListed: boolean;
}

const noSends = (): Sends => ({ epochs: new Set(), made: new Map(), confirmed: new Map(), isListed: true });

function raise(numbers: Map<string, number>, target: string, number: number): void {
  numbers.set(target, Math.max(number, numbers.get(target) ?? 0));
}

/** Follows the records of one log. */
export class SendsReader {
  #sends = noSends();
  readonly #pages = new PageReader();
  readonly #stepsOf = replayOf('');
  #hasPages = false;
  /** The snapshot, if the group may be one of shards that has had no view yet. */
  #founding: Uint8Array[] | undefined;

  constructor(private readonly group: string) {}

  take(record: LogRecord): void {
    for (const step of this.#stepsOf(record)) {
      if (step.kind === 'chunk') this.#takeChunk(step.chunk);
      else if (step.kind !== 'deliveries') this.#enter(step.view, step.info);
      // a member leaves out a malformed one too
      else while (step.count > 0) ifPossible(() => this.#takeMessage(takeOne(step)));
    }
  }

  end(): Sends {
    const { counters, width } = this.#pages.systemState ?? {};
    return { ...this.#sends, counters, width };
  }

  #takeChunk(chunk: Uint8Array): void {
    const { systemState } = this.#pages;
    this.#founding?.push(new Uint8Array(chunk));
    if (this.#hasPages || versionIn(chunk) > 0) return;
    if (isPage(chunk)) return this.#pages.push(chunk);
    this.#hasPages = true;
    if (!systemState && looksLikeShard(this.group)) this.#founding = [new Uint8Array(chunk)];
    for (const [target, last] of systemState?.numbers ?? []) {
      const pending = systemState?.outboxes.get(target)?.find(({ epoch }) => epoch === systemState.epoch);
      this.#sends.made.set(target, last);
      this.#sends.confirmed.set(target, pending?.confirmed ?? last);
    }
  }

  #enter(view: LoggedView, info: ViewInfo): void {
    const systemState = (this.#pages.systemState ??= new SystemState(view));
    if (this.#founding) takeFounding(systemState, this.#founding);
    this.#founding = undefined;
    const { epoch } = systemState;
    followView(systemState, info);
    if (systemState.epoch !== epoch) this.#sends = noSends();
    this.#sends.epochs.add(systemState.epoch).add(epochAt(view));
    this.#sends.view = view;
  }

  #takeMessage(item: Delivery): void {
    const { systemState } = this.#pages;
    if (!systemState || !isInternal(item) || item.request?.repeated) return;
    const kind = kindOf(item.payload);
    if (kind === kindOpen) openBatch(systemState, item);
    if (kind === kindSent) countSent(systemState, item);
    if (kind !== kindRelayed) return;
    const { epochs, made, confirmed } = this.#sends;
    const [rows, , , , listings] = decode(bodyOf(item.payload), noRefs) as [...MarkerBody, ...unknown[][]];
    for (const [target, epoch, number] of rows) if (epochs.has(epoch)) raise(confirmed, target, number);
    for (const [target, after, , tags, ended] of listings?.filter(isListing) ?? [])
      if (ended === undefined) raise(made, target, after + tags.length);
    if (!listings || listings.length + rows.length === 0) this.#sends.isListed = false;
  }
}

/** When an epoch began; undefined for the counter of displaced sends. */
function beginningOf(epoch = ''): ConfigId | undefined {
  const [, domain, view] = /^([^#]*#\d+)\/\d+\/(\d+)$/.exec(epoch) ?? [];
  return domain === undefined ? undefined : momentOf(domain as DomainId, Number(view));
}

/** Each address whose counters a log shows, with that log. */
function targetsIn(all: ReadonlyMap<string, Sends>): { target: string; part: number; log: Sends }[] {
  return [...all].flatMap(([group, log]) => {
    const targets = [{ target: group, part: 0, log }];
    for (let part = 1; part < (log.width ?? 1) && !all.has(addressOfPart(group, part)); part++)
      targets.push({ target: addressOfPart(group, part), part, log });
    return targets;
  });
}

/** Compares the logs of all groups. `doubts` are differences that the directory of a healthy node may have too. */
export function compareSends(all: ReadonlyMap<string, Sends>): Record<'misfits' | 'doubts', string[]> {
  const [misfits, doubts]: [string[], string[]] = [[], []];
  const targets = targetsIn(all);
  for (const [source, { view, epochs, made, confirmed, isListed }] of all) {
    for (const { target, part, log } of targets) {
      const theirs = log.view;
      const known = log.counters?.get(counterKey({ source, part })) ?? [];
      if (!view || !theirs || !(known.length > 0 || confirmed.has(target))) continue;
      const taken = known.find(({ epoch }) => epochs.has(epoch))?.last ?? 0;
      const least = confirmed.get(target) ?? 0;
      const most = Math.max(least, made.get(target) ?? 0);
      // an operator may have deleted the target since, or given up its last log
      const { domain, view: first, forced } = theirs.history;
      const isYounger = isBefore(beginningOf([...epochs][0]), momentOf(domain, first));
      const lacks = forced > 0 || (taken === 0 && isYounger) ? doubts : misfits;
      if (taken < least) lacks.push(`'${target}' lacks ${least - taken} confirmed sends of '${source}'`);
      const extras = isListed ? misfits : doubts;
      if (taken > most) extras.push(`'${target}' has ${taken - most} sends that the log of '${source}' does not show`);
      const later = known.map(({ epoch }) => beginningOf(epoch));
      if (later.some((moment) => isBefore(momentOf(view.domain, view.id), moment)))
        misfits.push(`'${target}' has sends that '${source}' made after the end of its log`);
    }
  }
  return { misfits, doubts };
}
