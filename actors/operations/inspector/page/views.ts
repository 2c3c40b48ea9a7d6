/** Views, and how long each lasts. The functions take all views of a group, in the order of `viewsOf`. */

/** A view of a group. */
export class DrawnView {
  /** The time at which it was first known. */
  known = Infinity;
  /** By member: the time at which the member installed the view, if that was seen. */
  readonly installed = new Map<string, number>();
  /** The time at which a member took its state away for a merge. */
  ended = Infinity;
  /** The names under which members keep that state. */
  readonly carried = new Set<string>();
  /** By process: the time at which it found that state within its group's. */
  readonly contained = new Map<string, number>();

  constructor(
    readonly group: string,
    readonly id: string,
    readonly number: number,
    readonly members: readonly string[],
    readonly left: readonly string[],
    /** The id of the domain's lineage, or of a component. Each numbers its views independently. */
    readonly lineage: string,
    /** False in a component without a quorum. */
    readonly isPrimary: boolean,
    readonly cause: string,
  ) {}
}

/** The time at which a process installed a view, or else at which the view was known. */
export function installedAt({ installed, known }: DrawnView, id: string): number {
  return installed.get(id) ?? known;
}

/** The time at which a view ended for one of its members, or Infinity. */
export function endFor(views: readonly DrawnView[], view: DrawnView, id: string): number {
  const after = views[views.indexOf(view) + 1];
  const next = after?.lineage === view.lineage ? after : undefined;
  if (next?.members.includes(id)) return installedAt(next, id);
  // the member may have gone on in another component, or in a new incarnation
  const name = id.slice(0, id.lastIndexOf('#') + 1);
  const elsewhere = views
    .filter(({ lineage }) => lineage !== view.lineage)
    .flatMap((other) => other.members.filter((one) => one.startsWith(name)).map((one) => installedAt(other, one)))
    .filter((t) => t > installedAt(view, id));
  return Math.min(view.ended, next?.known ?? Infinity, ...elsewhere);
}

/** The time at which a view had ended for all its members, or Infinity. */
export function endOf(views: readonly DrawnView[], view: DrawnView): number {
  const next = views[views.indexOf(view) + 1];
  return next?.lineage === view.lineage ? next.known : Math.max(...view.members.map((id) => endFor(views, view, id)));
}
