/**
 * Knows whether the domain has lately dropped a process that had what a gateway exposes. Silence does not tell a client whether its
 * server is slow or frozen, so it asks that.
 */
import { EMPTY, type Observable, Subscription } from 'rxjs';
import { type Environment, type GroupRef, type View, views } from '../../groups/api/index.js';

/** After so many milliseconds a load balancer should have dropped the process too. */
const recentMillis = 60_000;

/** Those that one gateway has seen. */
export class Failures {
  readonly #following = new Subscription();
  #recentUntil = 0;

  constructor(
    private readonly env: Environment,
    exposed: readonly unknown[],
  ) {
    for (const each of exposed) {
      const following = viewsOf(each).subscribe(({ left }) => {
        if (left.some(({ cause }) => cause !== 'left')) this.#recentUntil = env.elapsed() + recentMillis;
      });
      this.#following.add(following);
    }
  }

  get areRecent(): boolean {
    return this.env.elapsed() < this.#recentUntil;
  }

  close(): void {
    this.#following.unsubscribe();
  }
}

function viewsOf(exposed: unknown): Observable<View> {
  try {
    return views(exposed as GroupRef<never>);
  } catch {
    // a tool shows no views
    return EMPTY;
  }
}
