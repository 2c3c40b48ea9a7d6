/** A request breaks a rule of the market. Pages show the message. */
export class Refused extends Error {
  override readonly name = 'Refused';
}
