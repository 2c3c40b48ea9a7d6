/** An index in memory: a sorted list of marks, each with the number of rows that have it. */
import { type Ordering, SortedList } from '../../../../lib/sorted-list.js';
import { must } from '../../model/assert.js';
import type { Mark, TimeIndex } from './rows.js';

interface CountedMark extends Mark {
  count: number;
}

const byTimeAndName: Ordering<CountedMark, Mark> = {
  keyOf: (mark) => mark,
  hasKey: (mark, key) => mark.at === key.at && mark.name === key.name,
  isAfter: (mark, key) => mark.at > key.at || (mark.at === key.at && mark.name > key.name),
};

/** One index. */
export class MemoryIndex implements TimeIndex {
  readonly #marks = new SortedList(byTimeAndName);

  get firstAt(): number {
    return this.#marks.first?.at ?? Infinity;
  }

  add(at: number, name: string): void {
    const mark = { at, name, count: 1 };
    const known = this.#marks.get(mark);
    if (known) known.count += 1;
    else this.#marks.add(mark);
  }

  remove(at: number, name: string): void {
    const key = { at, name };
    const mark = must(this.#marks.get(key), 'a row has its mark');
    mark.count -= 1;
    if (mark.count === 0) this.#marks.remove(key);
  }

  upTo(at: number, from: Mark = { at: -Infinity, name: '' }, most = Infinity): Mark[] {
    const found: Mark[] = [];
    let mark = this.#marks.get(from) ?? this.#marks.after(from);
    while (mark && mark.at <= at && found.length < most) {
      found.push(mark);
      mark = this.#marks.after(mark);
    }
    return found;
  }
}
