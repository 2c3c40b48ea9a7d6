/** The SVG surface of the diagram. It maps a point (`u` along time, `v` across the processes) to pixels. */
import type { DiagramPoint } from './layout.js';

/** The dimensions of the drawing. */
export interface Canvas {
  readonly isDown: boolean;
  /** True if the names have no room side by side. */
  readonly isSlanted: boolean;
  readonly width: number;
  readonly height: number;
  readonly length: number;
  readonly breadth: number;
  readonly place: (point: DiagramPoint) => { readonly x: number; readonly y: number };
}

/** Rounds to a tenth of a pixel. */
export function round(value: number): number {
  return Math.round(value * 10) / 10;
}

/** The path along the lane at `v`, between two places on the axis of time. */
export function along(canvas: Canvas, v: number, { from, to }: { from: number; to: number }): string {
  return line(canvas, [
    { u: from, v },
    { u: to, v },
  ]);
}

/** The path through these points. */
export function line({ place }: Canvas, points: readonly DiagramPoint[]): string {
  return points
    .map((point, i) => {
      const { x, y } = place(point);
      return `${i === 0 ? 'M' : 'L'}${round(x)} ${round(y)}`;
    })
    .join('');
}
