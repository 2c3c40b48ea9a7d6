/**
 * Paints a partition: a band under each process in a component without a quorum, and lines from each component to its
 * merge.
 */
import { shortened } from '../../../lib/ids.js';
import { along, type Canvas, line, round } from './canvas.js';
import { svg } from './dom.js';
import type { Junction, Lane, DiagramPoint } from './layout.js';

/** Most characters of the names in a label. */
const charsMax = 20;

/** The bands of one process. */
export function paintApart({ apart, v }: Lane, canvas: Canvas): SVGElement[] {
  return apart.map(({ from, to, names, isSeen }) => {
    const d = along(canvas, v, { from, to });
    const title = svg('title', {}, `side of ${names.join(', ')}${isSeen ? '' : ', known only from the merge'}`);
    return svg('path', { class: isSeen ? 'apart' : 'apart guessed', d }, title);
  });
}

/** One merge. Merges follow each other closely, so `index` moves the label to another place. */
export function paintJunction({ names, from, to }: Junction, index: number, canvas: Canvas): SVGElement {
  const target = to[(index >> 1) % to.length] as DiagramPoint;
  const { x, y } = canvas.place(target);
  const isLate = x > canvas.width - 230;
  const at = {
    x: isLate ? x - 12 : x + 12,
    y: index % 2 === 0 ? y + 20 : y - 12,
    'text-anchor': isLate ? 'end' : 'start',
  };
  const diamonds = to.map(canvas.place).map((each) => `M${round(each.x)} ${round(each.y - 8)}l8 8l-8 8l-8 -8z`);
  return svg(
    'g',
    { class: 'merge' },
    svg('path', { class: 'way', d: from.map((start) => line(canvas, [start, target])).join('') }),
    svg('path', { d: diamonds.join('') }),
    svg('text', at, `merge of ${shortened(names.join(', '), charsMax)}`),
    svg('title', {}, `merges the state of the side of ${names.join(', ')}`),
  );
}
