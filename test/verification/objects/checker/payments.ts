/** Calls with an idempotency key (rule B7): a payment takes effect once, keeps its answer, and refuses other arguments. */
import { type Booking, type Evidence, type Told, wordsOf } from '../told.js';

/** A try, with its end unless that never came. */
interface Try extends Told<'pay'> {
  readonly result: Told<'paid'> | undefined;
}

/** A payment: its tries in the order of time, and what has committed. */
interface Course {
  readonly tries: Try[];
  readonly bookings: Booking[];
}

/** No fault explains these. */
const misuses = ['cycle', 'unknown', 'too-large'];

function coursesIn({ told, bookings = [] }: Evidence): Map<string, Course> {
  const courses = new Map<string, Course>();
  const courseOf = (id: string): Course => courses.getOrInsertComputed(id, () => ({ tries: [], bookings: [] }));
  const results = new Map(wordsOf(told, 'paid').map((word) => [word.ticket, word]));
  for (const word of wordsOf(told, 'pay')) courseOf(word.id).tries.push({ ...word, result: results.get(word.ticket) });
  for (const booking of bookings) courseOf(booking.id).bookings.push(booking);
  return courses;
}

/** True if a receipt must hold this try's answer. */
function isRemembered({ result, isRepetition }: Try): boolean {
  return result?.end === 'entered' || (result?.end === 'thrown' && isRepetition);
}

/** The first try whose answer was remembered before this one began. */
function precedentOf({ time }: Try, { tries }: Course): Try | undefined {
  return tries.find((each) => isRemembered(each) && each.result!.time < time);
}

/** A relay may meet its time limit after its call. */
function mayHaveBooked({ result, isRelayed }: Try): boolean {
  return !result || ['entered', 'unknown'].includes(result.end) || (isRelayed && result.code === 'time-limit');
}

function* faultsOfTry(one: Try, course: Course, { living }: Evidence): Iterable<readonly [string, string]> {
  const { ticket, amount, result, process } = one;
  if (!result && living.includes(process)) yield ['SERVED', `has not ended in ${ticket}`];
  if (!result) return;
  const { end, mark, code = '', time } = result;
  const [precedent, booking] = [precedentOf(one, course), course.bookings.find((each) => each.mark === mark)];
  if (end === 'broken' || misuses.includes(code)) yield ['SERVED', `has failed with ${code}`];
  else if (code === 'conflict') {
    const hasRival = course.tries.some((each) => each.amount !== amount && each.time <= time);
    if (!hasRival || precedent?.amount === amount) yield ['SERVED', `has refused ${ticket} for no other arguments`];
  } else if (mark === undefined) return;
  else if ((precedent ?? booking ?? one).amount !== amount)
    yield ['CONFLICT', `has answered ${ticket} in spite of other arguments`];
  else if (precedent && precedent.result?.mark !== mark) yield ['ANSWER', `has given ${ticket} a second answer`];
  else if (end === 'entered' && !booking) yield ['KEPT', `was confirmed as ${mark}, which it has not booked`];
}

function* faultsOf(course: Course, evidence: Evidence): Iterable<readonly [string, string]> {
  const { tries, bookings } = course;
  if (bookings.length > 1) yield ['ONCE', `has committed as ${bookings.map(({ mark }) => mark).join(' and ')}`];
  const hasFailedForGood = tries.some((each) => isRemembered(each) && each.result?.end === 'thrown');
  for (const { mark, amount } of bookings) {
    if (hasFailedForGood) yield ['REFUSED', `has committed as ${mark}, though a repetition has thrown`];
    else if (!tries.some((each) => each.amount === amount && mayHaveBooked(each)))
      yield ['REFUSED', `has committed as ${mark}, though each such try has failed`];
  }
  for (const each of tries) yield* faultsOfTry(each, course, evidence);
}

/** How each try has ended, such as `a1.7 of 1: unknown timeout; b2.3 of 1 again: entered c3.9`. */
function storyOf({ tries }: Course): string {
  const ofTry = ({ ticket, amount, isRepetition, result }: Try): string =>
    `${ticket} of ${amount}${isRepetition ? ' again' : ''}: ${result ? `${result.end} ${result.mark ?? result.code ?? ''}` : 'open'}`;
  return tries.map(ofTry).join('; ');
}

/** See the head of this file. */
export function* faultsInPayments({ evidence }: { readonly evidence: Evidence }): Iterable<string> {
  for (const [id, course] of coursesIn(evidence)) {
    const payment = `the ${course.tries[0]?.isRelayed ? 'relayed ' : ''}payment ${id}`;
    for (const [property, what] of faultsOf(course, evidence))
      yield `${property}: ${payment} ${what}: ${storyOf(course)}`;
  }
}

/** One text for each thing that has happened which these checks are about. */
export function* happeningsInPayments(evidence: Evidence): Iterable<string> {
  for (const course of coursesIn(evidence).values()) {
    for (const each of course.tries) {
      const { end = 'open', code, mark } = each.result ?? {};
      const precedent = precedentOf(each, course);
      yield `payments: ${end}${code ? ` (${code})` : ''}`;
      if (mark === undefined) continue;
      if (each.isRepetition) yield 'payments: answered while another try was in doubt';
      if (precedent && precedent.process !== each.process) yield `payments: ${end} again at another process`;
    }
  }
}
