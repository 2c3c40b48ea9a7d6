/** The two sides of the page: data and messages. A domain without objects and tools has one side with everything. */
import { byId, onButton } from './dom.js';

type Side = 'data' | 'messages';

/** The address of the side with the messages. */
const diagramLink = '#diagram';

/** Undefined until the user has chosen, or has begun to use the diagram. */
let chosen: Side | undefined;
let hasData = false;

/** Follows the buttons and the address. */
export function startSides(): void {
  if (location.hash === diagramLink) chosen = 'messages';
  onButton('sides', 'side', (side) => turnToSide(side as Side));
  addEventListener('hashchange', () => {
    chosen = location.hash === diagramLink ? 'messages' : 'data';
    offerData(hasData);
  });
  // a tool that opens later must not take the diagram away
  byId('diagram-panel').addEventListener('focusin', () => (chosen = 'messages'));
}

/** Says whether there are objects or tools. With them the page opens on the data. */
export function offerData(isThere: boolean): void {
  hasData = isThere;
  const side = hasData ? (chosen ?? 'data') : 'all';
  if (document.body.dataset['side'] === side) return;
  document.body.dataset['side'] = side;
  byId('sides').hidden = !hasData;
  for (const each of byId('sides').querySelectorAll('button'))
    each.setAttribute('aria-pressed', String(each.dataset['side'] === side));
}

/** Shows a side, also after a reload. */
export function turnToSide(side: Side): void {
  chosen = side;
  offerData(hasData);
  history.replaceState(null, '', side === 'messages' ? diagramLink : location.pathname + location.search);
}
