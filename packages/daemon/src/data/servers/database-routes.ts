import { askedEntry } from '@idunn/authority';
import { ok, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { isSession } from '../../access/api/requester.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { whyReachesMachine } from '../../apps/project-binding/machine-grants.ts';
import { observeDatabases } from './databases.ts';

export function databaseRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);
  serve('listDatabases', { knows }, async ({ params: { target }, signal }) => {
    const observed = await observeDatabases(parts, target, signal);
    if (!observed.ok) return observed;
    const databases = observed.value.map(({ password, ...facts }) => ({ ...facts, hasPassword: password !== null }));
    return ok({ schema: 'idunn.databases/v1', databases });
  });

  serve('showDatabasePassword', { knows }, async ({ params: { target }, body: { name }, request, by, signal }) => {
    const observed = await observeDatabases(parts, target, signal);
    if (!observed.ok) return observed;
    const [context, password] = [parts.drafting?.context, observed.value.find((one) => one.name === name)?.password];
    const remedy = 'Look it up where you have set it.';
    if (context === undefined || !password)
      return refused(refusal('request-invalid', `Idunn does not know the password of ${name}.`, { remedy }));
    const why = isSession(request) && (await whyReachesMachine(parts.domains, target, remedy));
    if (why) return refused(why);
    const entry = { kind: 'database.password-shown', subject: target, atMs: parts.clock.wallMs(), body: { name } };
    await context.store.commit({ mutations: [], history: [askedEntry(await by(), entry)] });
    return ok({ schema: 'idunn.database-password/v1', password });
  });
}
