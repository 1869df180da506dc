/** The program that checks or compares one database: orders on its input, the answer on its output. */
import { constants, setPriority } from 'node:os';
import { json } from 'node:stream/consumers';
import { messageOf } from '../../system/errors.ts';
import { type Check, type Comparison, differenceOf, verdictOf } from './inspection.ts';

const orders = (await json(process.stdin)) as Check | Comparison;
// It reads the whole database, maybe beside the running service. Only a failover or a restore waits for it.
if (orders.kind !== 'check' || orders.isRoutine === true) setPriority(constants.priority.PRIORITY_LOW);
const follow = async (): Promise<unknown> => (orders.kind === 'check' ? verdictOf(orders) : await differenceOf(orders));
const answer = await follow().then(
  (found) => ({ kind: 'done', found }),
  (error: unknown) => ({ kind: 'failed', because: messageOf(error) }),
);
process.stdout.write(JSON.stringify(answer));
