/**
 * A view without traffic shares one frozen data plane, and gets its own at the first packet (copy on write). That
 * saves a third of the heap of an idle group, about 5 kB (`npm run bench -- scale`).
 */
import { createArena } from '../multicasts/arena.js';
import type { ViewInfo } from '../events.js';
import type { Rank } from '../ids.js';
import { ViewState } from '../state/group.js';
import type { AgreedView } from '../state/view.js';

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
    model = new ViewState(view, info, rank, createArena(0));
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
