/** `nact-groups member` as a child process: commands in, events out. */
import { startEventProcess, type Event, type EventProcess } from './event-process.js';
import { cli, type Stage } from './stage.js';

/** A running member of group `g`. */
export interface MemberProcess extends EventProcess {
  /** Sends a command. */
  command(line: string): void;
  /** Sends a command and waits for its `done`. Commands of one kind have to be sent one after the other. */
  run(line: string, millisMax?: number): Promise<Event>;
  /** The first view from event number `from` on that has exactly these members. */
  view(members: readonly string[], from?: number): Promise<Event>;
}

/** Where and how a member runs. */
export interface MemberOptions {
  /** Another compiled command line than that of this repository. */
  readonly program?: string;
  /** What is put before the command, such as `ip netns exec`. */
  readonly prefix?: readonly string[];
  /** Flags of Node.js itself. */
  readonly execArgv?: readonly string[];
}

/** Starts a member of group `g`. */
export function startMember(
  stage: Stage,
  name: string,
  domain: string,
  flags: readonly string[] = [],
  { program = cli, prefix = [], execArgv = [] }: MemberOptions = {},
): MemberProcess {
  const member = [program, 'member', '--domain', domain, '--group', 'g', '--name', name, '--json', ...flags];
  const [command = process.execPath, ...args] = [...prefix, process.execPath, ...execArgv, ...member];
  const started = startEventProcess(stage, name, command, args);
  const { child, events } = started;
  const send = (line: string): void => void child.stdin?.write(`${line}\n`);
  return Object.assign(started, {
    command: send,
    run(line: string, millisMax?: number) {
      const from = events.length;
      const [command] = line.split(' ');
      send(line);
      const done = (event: Event) => event.event === 'done' && event['command'] === command;
      return started.event(done, `done of '${line}'`, from, millisMax);
    },
    view: (names: readonly string[], from?: number) =>
      started.event(isViewOf(names), `view of ${names.join(', ')}`, from),
  });
}

/** Whether an event is a view of exactly these members. */
export function isViewOf(names: readonly string[]): (event: Event) => boolean {
  const wanted = [...names].sort().join();
  return ({ event, members }) => event === 'view' && [...(members as string[])].sort().join() === wanted;
}

/** Whether an event says that the member has the state and takes part. */
export function isActive({ event, status }: Event): boolean {
  return event === 'status' && status === 'active';
}
