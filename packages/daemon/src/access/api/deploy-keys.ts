// A deploy key ends with its service. Its line may lie in any file of sshd, so the daemon judges it by its age.
import { KEY_ADDED_HEADER, KEY_HEADER } from '@idunn/client/api';
import { refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import { send } from './answer.ts';
import type { ApiParts } from './deps.ts';
import { fieldsOf } from './requester.ts';

/** Refuses the requests of a key that was added before the last removal of a service of that name. */
export function refuseEndedKeys(server: FastifyInstance, parts: Pick<ApiParts, 'lastRemoval'>): void {
  server.addHook('preHandler', async ({ headers, params, body }, reply) => {
    const key = headers[KEY_HEADER];
    const target = fieldsOf(params)['target'] ?? fieldsOf(body)['target'];
    if (typeof key !== 'string' || typeof target !== 'string') return undefined;
    const removal = await parts.lastRemoval?.(target);
    if (!removal || Number(headers[KEY_ADDED_HEADER]) > removal.atMs) return undefined;
    const reason = `The key ${key} ended when a service called ${target} was removed.`;
    const remedy = `To let it deploy this one, add it again on the server: idunn access add ${target} ${key}`;
    return send(reply, refused(refusal('access-denied', reason, { remedy })));
  });
}
