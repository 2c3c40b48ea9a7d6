/** What the objects do for a payment. */
import type { Place } from './surroundings.js';
import type { Booking } from './told.js';

/** The body of the method `pay`. Throws by chance, or resolves with a booking that has a mark of its own. */
export async function book(place: Place, id: string, amount: number): Promise<Booking> {
  const { io, random } = place.around;
  const mark = place.fresh();
  await io(random() < 0.03 ? 400 : place.pick([0, 0, 1, 5, 20]));
  if (random() < 0.25) throw Object.assign(new Error('bad luck'), { mark });
  return { id, mark, amount };
}
