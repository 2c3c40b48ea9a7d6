/** The space-time diagram in the page. The user chooses a multicast in it with the pointer or the keyboard. */
import { Canvas } from './canvas.js';
import type { PageHistory, DrawnMulticast } from './history.js';
import { byId } from './dom.js';
import { type Arrows, Diagram, type DiagramFrame } from './layout.js';
import { paint } from './painting.js';

/** Least distance between two multicasts, in pixels: closer arrows could not be told apart. */
const multicastGap = 24;

/** The contents of the diagram. */
export interface Picture extends DiagramFrame {
  readonly history: PageHistory;
  readonly chosen: DrawnMulticast | null;
}

/** The ids of the multicasts in the last picture. */
let kept = new Set<string>();

/** Draws the diagram, and returns its layout. `choose` is called when the user chooses a multicast, or none. */
export function showDiagram({ history, chosen, ...frame }: Picture, choose: (one: DrawnMulticast | null) => void) {
  const element = byId('diagram');
  const room = { gap: multicastGap, kept, pinned: chosen?.id ?? null };
  const width = Math.max(280, element.clientWidth);
  const diagram = new Diagram(history, { ...frame, room }, (names) => new Canvas(width, names));
  const all = diagram.arrows.map(({ multicast }) => multicast);
  kept = new Set(all.map(({ id }) => id));
  element.replaceChildren(paint(diagram, chosen));
  // not `click`: a running domain is drawn again before the button is released, and the browser then sends no click
  element.onmousedown = (event) => {
    if (event.button !== 0) return;
    // the pressed element is replaced too, and would take the focus with it
    event.preventDefault();
    element.focus({ preventScroll: true });
    const pressed = (event.target as Element).closest<SVGElement>('[data-id]')?.dataset['id'];
    choose(all.find(({ id }) => id === pressed) ?? null);
  };
  element.onkeydown = (event) => {
    const at = all.findIndex(({ id }) => id === chosen?.id);
    const choices: Readonly<Record<string, DrawnMulticast | undefined>> = {
      Escape: undefined,
      Home: all[0],
      End: all.at(-1),
      ArrowRight: all[at + 1] ?? all.at(-1),
      ArrowLeft: all.at(at < 0 ? -1 : Math.max(0, at - 1)),
      ArrowDown: chosen ? beside(diagram, chosen, 1) : all.at(-1),
      ArrowUp: chosen ? beside(diagram, chosen, -1) : all.at(-1),
    };
    if (event.ctrlKey || event.altKey || event.metaKey || !(event.key in choices)) return;
    event.preventDefault();
    choose(choices[event.key] ?? null);
  };
  return diagram;
}

/** The multicast nearest in time by the next sender that has any. */
function beside({ lanes, arrows }: Diagram, chosen: DrawnMulticast, step: 1 | -1): DrawnMulticast {
  const distance = ({ multicast }: Arrows): number => Math.abs(multicast.began - chosen.began);
  for (let at = lanes.findIndex(({ process }) => process === chosen.sender) + step; lanes[at]; at += step) {
    const own = arrows.filter(({ multicast }) => multicast.sender === lanes[at]?.process);
    const [nearest] = own.sort((a, b) => distance(a) - distance(b));
    if (nearest) return nearest.multicast;
  }
  return chosen;
}
