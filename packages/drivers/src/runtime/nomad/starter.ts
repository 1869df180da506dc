import {
  closeSync,
  constants,
  existsSync,
  linkSync,
  mkdirSync,
  openSync,
  readFileSync,
  readlinkSync,
  unlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { takeStreams } from '../process/gate/as-parent.ts';
import type { StarterOrders, StarterReceipt } from './orders.ts';

/**
 * This program is the command of every Nomad job. It consumes the daemon's single-use orders and execs the program, so
 * a job that is run again starts nothing (I1). Files are passed as URLs, which cannot contain `${`.
 */
const [, , ordersUrl = '', logUrl = '', allocation = ''] = process.argv;

try {
  appendOutputTo(new URL(logUrl));
  const ordersFile = new URL(ordersUrl);
  if (!existsSync(ordersFile)) throw new Error('its start was used up or withdrawn');
  const orders = JSON.parse(readFileSync(ordersFile, 'utf8')) as StarterOrders;
  if (readlinkSync('/proc/self/ns/pid') !== orders.pidNamespace) throw new Error('Nomad has another pid namespace');

  const receipt: StarterReceipt = { pid: process.pid, allocation, group: ownGroup(orders.hierarchy) };
  // Write the receipt first. A daemon that deletes the orders and then finds no receipt knows that nothing will start.
  const draft = `${orders.receipt}.draft`;
  writeFileSync(draft, JSON.stringify(receipt), { mode: 0o600, flag: 'wx' });
  linkSync(draft, orders.receipt);
  unlinkSync(draft);
  unlinkSync(ordersFile);

  process.chdir(orders.cwd);
  if (orders.streams === undefined) appendOutputTo(orders.output);
  else takeStreams(orders.streams);
  // Node ignores these signals, and ignored signals survive `exec`. Caught ones are reset to the default.
  for (const name of ['SIGPIPE', 'SIGXFSZ'] as const) process.on(name, () => {});
  process.execve?.(orders.argv[0], [...orders.argv], { ...orders.environment });
} catch (error) {
  writeSync(2, `idunn: the Nomad allocation ${allocation} starts nothing: ${(error as Error).message}\n`);
}
process.exit(1);

/** Redirects stdout and stderr to `log`. Node has no dup2, but a new descriptor gets the lowest free number. */
function appendOutputTo(log: URL | string): void {
  const flags = constants.O_WRONLY | constants.O_APPEND | constants.O_NOFOLLOW;
  for (const stream of [1, 2]) {
    closeSync(stream);
    if (openSync(log, flags) !== stream) process.exit(1);
  }
}

/**
 * With all cgroup v2 controllers, Nomad gives each task a group. Otherwise the task is in the Nomad agent's group, so
 * create one.
 */
function ownGroup(hierarchy: string): string {
  const currentGroup = join(hierarchy, /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1] ?? '/');
  const isAlone = readFileSync(join(currentGroup, 'cgroup.procs'), 'utf8').trim() === String(process.pid);
  if (isAlone && currentGroup.includes(allocation)) return currentGroup;
  const newGroup = join(currentGroup, `idunn-${allocation}`);
  mkdirSync(newGroup);
  writeFileSync(join(newGroup, 'cgroup.procs'), '0');
  return newGroup;
}
