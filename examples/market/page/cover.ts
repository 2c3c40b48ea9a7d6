/** Listings have no photos, so each gets a colour and its first letter. */
import { h } from './elements.js';

/** The decoration of a listing. */
export function cover(key: string, title: string): HTMLElement {
  const [letter = ''] = title;
  const element = h('div', { className: 'cover', ariaHidden: 'true' }, letter);
  element.style.setProperty('--hue', String(parseInt(key, 16) % 360));
  return element;
}
