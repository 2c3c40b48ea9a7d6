/**
 * Creates the data plane of a new view: nothing sent, nothing received.
 *
 * A view without traffic shares one frozen data plane, and gets its own at the first packet (copy on write). That
 * halves the heap of an idle group: 5 kB instead of 10 kB (`npm run bench -- scale`).
 */
import { type Arena, createArena } from '../multicasts/arena.js';
import type { ViewInfo } from '../events.js';
import type { Rank } from '../ids.js';
import { repeatDelay } from '../limits.js';
import { Queue } from '../queue.js';
import { Stability } from '../multicasts/stability.js';
import type { ViewState } from '../state/group.js';
import { createStream } from '../multicasts/stream.js';
import type { AgreedView } from '../state/view.js';
import { zeros } from '../lists.js';

/** A view as it starts. */
export function createViewState(view: AgreedView, info: ViewInfo, rank: Rank, arena: Arena): ViewState {
  const size = view.members.length;
  return {
    view,
    info,
    isQuiet: false,
    size,
    rank,
    sequencer: view.sequencer,
    streams: view.members.map(() => createStream(arena)),
    stability: new Stability(size),
    delivered: zeros(size),
    lastOrdered: 0,
    dependenciesSent: zeros(size),
    dependenciesRead: new Array<null>(size).fill(null),
    runs: new Queue(),
    barrier: 'none',
    timeSent: 0,
    unassigned: [],
    causalPending: 0,
    sent: new Queue(),
    past: zeros(size),
    ackVectorSent: zeros(size),
    ackVectorFrom: 0,
    bytesSinceAckVector: zeros(size),
    windows: zeros(size),
    owesSince: Infinity,
    receivedAt: -Infinity,
    ackAt: Infinity,
    ackNow: false,
    ackBy: Infinity,
    owedTo: null,
    chained: zeros(size),
    ownDeliveredAt: -Infinity,
    owesWatermark: false,
    nextAckVectorAt: -Infinity,
    owesSynced: false,
    ackVectorAsked: false,
    aggregation: null,
    watermark: null,
    askedInVain: new Set(),
    paused: zeros(size),
    pausedSent: false,
    repeatAt: Infinity,
    repeatDelay,
    resentAt: 0,
    resent: new Map(),
    answered: new Map(),
  };
}

/** The model of the quiet views of each size. */
const models = new Map<number, ViewState>();
/** Sizes that have a model at a time. */
const modelsMax = 16;

/**
 * A view that has no data plane of its own until `activateView` gives it one. Of thousands of groups, most see no
 * multicast in most views. It inherits the rest from a model, whose parts are frozen, so a write to them before
 * `activateView` throws.
 */
export function quietViewState(view: AgreedView, info: ViewInfo, rank: Rank): ViewState {
  let model = models.get(view.members.length);
  if (model === undefined) {
    model = createViewState(view, info, rank, createArena(0));
    for (const part of [...model.streams, ...Object.values(model).filter(Array.isArray)]) Object.freeze(part);
    if (models.size === modelsMax) models.clear();
    models.set(model.size, model);
  }
  return Object.assign(Object.create(model) as ViewState, {
    view,
    info,
    rank,
    sequencer: view.sequencer,
    isQuiet: true,
  });
}
