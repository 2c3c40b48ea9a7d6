/** The space-time diagram in the page. The user chooses a multicast in it with the pointer or the keyboard. */
import { Canvas } from './canvas.js';
import { beganAt, type PageHistory, type DrawnMulticast } from './history.js';
import { type Arrows, Diagram, type DiagramFrame } from './layout.js';
import { paint } from './painting.js';

/** Least distance between two multicasts, in pixels: closer arrows could not be told apart. */
const multicastGap = 24;

/** The contents of the diagram. */
export interface Picture extends DiagramFrame {
  readonly history: PageHistory;
  readonly chosen: DrawnMulticast | null;
}

/** The diagram in the page. */
export class DiagramView {
  #diagram: Diagram | null = null;
  #chosen: DrawnMulticast | null = null;

  constructor(
    private readonly element: HTMLElement,
    /** Called when the user chooses a multicast, or none. */
    private readonly choose: (multicast: DrawnMulticast | null) => void,
  ) {
    element.addEventListener('mousedown', (event) => this.#press(event));
    element.addEventListener('keydown', (event) => this.#key(event));
  }

  /** Draws the diagram, and returns its layout. */
  show({ history, chosen, ...frame }: Picture): Diagram {
    const width = Math.max(280, this.element.clientWidth);
    const kept = new Set(this.#diagram?.arrows.map(({ multicast }) => multicast.id));
    const room = { gap: multicastGap, kept, pinned: chosen?.id ?? null };
    this.#chosen = chosen;
    this.#diagram = new Diagram(history, { ...frame, room }, (names) => new Canvas(width, names));
    this.element.replaceChildren(paint(this.#diagram, chosen));
    return this.#diagram;
  }

  /**
   * Handles `mousedown`, not `click`: a running domain is drawn again before the button is released, and the browser
   * then sends no click.
   */
  #press(event: MouseEvent): void {
    if (event.button !== 0) return;
    // the pressed element is replaced too, and would take the focus with it
    event.preventDefault();
    this.element.focus({ preventScroll: true });
    const target = event.target instanceof Element ? event.target.closest<SVGElement>('[data-id]') : null;
    const id = target?.dataset['id'];
    this.choose(this.#diagram?.arrows.find(({ multicast }) => multicast.id === id)?.multicast ?? null);
  }

  #key(event: KeyboardEvent): void {
    const all = this.#diagram?.arrows.map(({ multicast }) => multicast) ?? [];
    const at = all.findIndex(({ id }) => id === this.#chosen?.id);
    const choices: Readonly<Record<string, DrawnMulticast | undefined>> = {
      Escape: undefined,
      Home: all[0],
      End: all.at(-1),
      ArrowRight: all[at + 1] ?? all.at(-1),
      ArrowLeft: all.at(at < 0 ? -1 : Math.max(0, at - 1)),
      ArrowDown: this.#beside(this.#chosen, 1) ?? all.at(-1),
      ArrowUp: this.#beside(this.#chosen, -1) ?? all.at(-1),
    };
    if (event.ctrlKey || event.altKey || event.metaKey || !(event.key in choices)) return;
    event.preventDefault();
    this.choose(choices[event.key] ?? null);
  }

  /** The multicast nearest in time by the next sender that has any. */
  #beside(chosen: DrawnMulticast | null, step: 1 | -1): DrawnMulticast | null {
    if (chosen === null || !this.#diagram) return null;
    const { lanes, arrows } = this.#diagram;
    const from = lanes.findIndex(({ process }) => process === chosen.sender);
    for (let at = from + step; at >= 0 && at < lanes.length; at += step) {
      const own = arrows.filter(({ multicast }) => multicast.sender === lanes[at]?.process);
      const distance = (each: Arrows): number => Math.abs(beganAt(each.multicast) - beganAt(chosen));
      const [nearest] = own.sort((a, b) => distance(a) - distance(b));
      if (nearest) return nearest.multicast;
    }
    return chosen;
  }
}
