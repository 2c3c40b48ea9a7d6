/**
 * Lets a higher layer keep state in a node, an incarnation or a member, whose types must not know that layer. As with the extensions of
 * an Akka system, there is at most one instance of each class. It is made on first use, and ends with its owner.
 */

/** The class of an extension, which is also its key. */
export type ExtensionClass<Extension> = abstract new (...args: never[]) => Extension;

/** The extensions of one owner. */
export class Extensions {
  /** Made on first use, since a node may have thousands of members. */
  #byClass: Map<object, unknown> | undefined;

  /** The instance of this class, if there is one. */
  find<Extension>(key: ExtensionClass<Extension>): Extension | undefined {
    return this.#byClass?.get(key) as Extension | undefined;
  }

  /** The instance of this class. `create` makes it if there is none, and is needed if the constructor has parameters. */
  get<Extension>(key: new () => Extension): Extension;
  get<Extension>(key: ExtensionClass<Extension>, create: () => Extension): Extension;
  get(key: ExtensionClass<unknown>, create?: () => unknown): unknown {
    this.#byClass ??= new Map();
    return this.#byClass.getOrInsertComputed(key, () => (create ? create() : Reflect.construct(key, [])));
  }

  /** Removes the instance of this class, if there is one. */
  delete(key: ExtensionClass<unknown>): void {
    this.#byClass?.delete(key);
  }

  /** Makes this the instance of its class, in place of any earlier one. */
  set<Extension>(key: ExtensionClass<Extension>, extension: Extension): void {
    (this.#byClass ??= new Map()).set(key, extension);
  }
}
