import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { contractOf, memberAt } from '@idunn/router/testing';
import { type Rig, type Scope } from '../rig.ts';
import { type Difference, differences } from './compare.ts';
import { type Conversation, replay } from './conversation.ts';
import { judge } from './explained.ts';
import { Service } from './service.ts';

/** Real clients with real servers, one conversation a line, as `record` noted them. */
export const recorded: readonly Conversation[] = readFileSync(join(import.meta.dirname, 'recorded.jsonl'), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Conversation);

export interface Compared {
  readonly differences: number;
  readonly explained: ReadonlyMap<string, number>;
  readonly unexplained: readonly (Difference & { readonly conversation: string })[];
}

const nextTurn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

/** Holds each conversation with a service straight and through a route of its own, and judges what differs. */
export async function compareThrough(
  router: Rig,
  scope: Scope,
  conversations: Iterable<Conversation>,
): Promise<Compared> {
  const service = await Service.listen();
  scope.after(() => service.close());
  const contract = await contractOf({ name: 'wire' });
  await router.serve(contract, [memberAt('wire', service.port)], 'wire');
  // What the router has read by then is what was sent before: it answers on the loop that carries the requests.
  const routerTurn = async (): Promise<void> => void (await router.driver.metrics());
  const explained = new Map<string, number>();
  const unexplained: (Difference & { readonly conversation: string })[] = [];
  let count = 0;
  for (const conversation of conversations) {
    const straight = await replay(conversation, service, service.port, nextTurn);
    const found = differences(straight, await replay(conversation, service, contract.listen.port, routerTurn));
    const judged = judge(conversation.name, found);
    count += found.length;
    for (const [why, times] of judged.explained) explained.set(why, (explained.get(why) ?? 0) + times);
    unexplained.push(...judged.unexplained.map((difference) => ({ conversation: conversation.name, ...difference })));
  }
  return { differences: count, explained, unexplained };
}
