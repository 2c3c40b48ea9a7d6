/** The errors that methods throw. The server and the page share these classes. */

/** A request breaks a rule of the market. Pages show the message. */
export class Refused extends Error {
  override readonly name: string = 'Refused';
}

/** A wallet cannot pay a price. */
export class TooLittleMoney extends Refused {
  override readonly name = 'TooLittleMoney';
  readonly missing: number;

  constructor(dollars: number, price: number) {
    super(`You have only $${dollars}.`);
    this.missing = price - dollars;
  }
}
