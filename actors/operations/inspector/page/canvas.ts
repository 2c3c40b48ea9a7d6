/** The SVG surface of the diagram. It maps a point (`u` along time, `v` across the processes) to pixels. */

/** Below this width, in pixels, time runs down. */
const narrow = 640;
/** Least and greatest distance between two lanes, in pixels. */
const laneGap = { least: 46, most: 96, together: 250 } as const;
/** Margins around the lanes: before the first, with room for names, and after the last. */
const margins = {
  across: { start: 140, end: 18, before: 34, after: 26 },
  down: { start: 66, end: 12, before: 34, after: 14 },
} as const;
/** Most characters of a name. */
export const charsMax = 12;
/** Length of the time axis if time runs down, in pixels. */
const downLength = 560;
/** Room for one character of a lane's name, and for a slanted name beside the next one, in pixels. */
export const nameSize = { letter: 8, slanted: 18 } as const;

/** A point: along the axis of time, and across the processes. */
export interface DiagramPoint {
  readonly u: number;
  readonly v: number;
}

/** A stretch of time, or a way between points. */
export type Span<End = number> = Record<'from' | 'to', End>;

/** The dimensions of the drawing, and the paths on it. */
export class Canvas {
  readonly isDown: boolean;
  /** True if the names have no room side by side. */
  readonly isSlanted: boolean;
  readonly height: number;
  /** Size along the axis of time and across the processes. */
  readonly length: number;
  readonly breadth: number;
  readonly place: (point: DiagramPoint) => { readonly x: number; readonly y: number };

  constructor(
    readonly width: number,
    names: readonly string[],
  ) {
    const isDown = (this.isDown = width < narrow);
    const lanes = Math.max(1, names.length);
    const { start, end, before: least, after } = isDown ? margins.down : margins.across;
    const gap = Math.max(laneGap.least, Math.min(laneGap.most, laneGap.together / lanes));
    this.length = isDown ? downLength : width - start - end;
    this.breadth = isDown ? width - start - end : Math.max(2, lanes) * gap;
    const chars = Math.min(charsMax, Math.max(0, ...names.map((name) => name.length)));
    this.isSlanted = isDown && chars * nameSize.letter > this.breadth / lanes;
    const before = this.isSlanted ? least + chars * nameSize.letter * Math.SQRT1_2 : least;
    this.height = before + (isDown ? this.length : this.breadth) + after;
    this.place = ({ u, v }) => (isDown ? { x: start + v, y: before + u } : { x: start + u, y: before + v });
  }

  /** A point in a path, moved by some pixels. */
  at(point: DiagramPoint, dx = 0, dy = 0): string {
    const { x, y } = this.place(point);
    return `${round(x + dx)} ${round(y + dy)}`;
  }

  /** The path through these points. */
  line(...points: readonly DiagramPoint[]): string {
    return `M${points.map((point) => this.at(point)).join('L')}`;
  }

  /** The path along the lane at `v`, between two places on the axis of time. */
  along(v: number, { from, to }: Span): string {
    return this.line({ u: from, v }, { u: to, v });
  }
}

/** Rounds to a tenth of a pixel. */
export function round(value: number): number {
  return Math.round(value * 10) / 10;
}
