import type { Requester } from '@idunn/authority';
import type { NotifyChannels } from '@idunn/client';
import type { Outcome } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { serving } from '../../access/api/serve.ts';
import type { Channels } from './channels.ts';

type Answer = Outcome<NotifyChannels>;

/** These routes are on no list of a tenant, so only an operator reaches them. */
export function notifyRoutes(
  server: FastifyInstance,
  parts: Pick<ApiParts, 'requester'>,
  channels: Pick<Channels, 'list' | 'add' | 'test' | 'remove'>,
  changed: (kind: string, name: string, by: Requester) => Promise<unknown>,
): void {
  const serve = serving(server, parts);
  async function noted(kind: string, by: Requester, change: () => Promise<Answer>): Promise<Answer> {
    const answer = await change();
    if (answer.ok) await changed(kind, answer.value.channels[0]?.name ?? '', by);
    return answer;
  }
  serve('listChannels', {}, () => channels.list());
  serve('testChannels', {}, ({ body }) => channels.test(body.name));
  serve('addChannel', {}, async ({ body, by }) => noted('channel.added', await by(), () => channels.add(body)));
  serve('removeChannel', {}, async ({ body, by }) =>
    noted('channel.removed', await by(), () => channels.remove(body.name)),
  );
}
