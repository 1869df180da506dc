import { ok, Turns } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { whyNoBucketForm } from '../../data/offsite/from-page.ts';
import type { SettingsDeps } from './save.ts';

/** A binding has at most 256 KiB, and JSON makes it longer. */
const BODY_LIMIT_BYTES = 1_048_576;

export function settingsDeps(parts: ApiParts, signal: AbortSignal): SettingsDeps {
  if (parts.drafting === undefined) throw new TypeError('this API has no drivers');
  return { ...parts.domains, drivers: parts.drafting.drivers, parts, signal };
}

export function settingsRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);
  const large = { knows, bodyLimit: BODY_LIMIT_BYTES };
  const turns = new Turns();
  const depsWith = (signal: AbortSignal): SettingsDeps => settingsDeps(parts, signal);
  serve('getSettings', { knows }, async ({ params, signal, request }) =>
    (await import('./view.ts')).readSettings(depsWith(signal), params.target, whyNoBucketForm(request)),
  );
  serve('changeSettings', large, ({ params: { target }, body, by, signal }) =>
    turns.take(target, async () =>
      (await import('./change.ts')).changeSettings(depsWith(signal), target, body, await by()),
    ),
  );
  serve('getBinding', { knows }, async ({ params, signal }) =>
    (await import('./whole-text.ts')).readBindingText(depsWith(signal), params.target),
  );
  serve('replaceBinding', large, ({ params: { target }, body, by, signal }) =>
    turns.take(target, async () =>
      (await import('./whole-text.ts')).replaceBinding(depsWith(signal), target, body, await by()),
    ),
  );
  serve('openCheckpoint', { knows }, async ({ params, by }) => {
    const checkpoint = (await parts.checkpoints?.open(params.target, await by())) ?? null;
    return ok({ schema: 'idunn.checkpoint/v1', checkpoint });
  });
  serve('closeCheckpoint', { knows }, async ({ params, body }) => {
    const isUndone = (await parts.checkpoints?.close(params.target, body.checkpoint, body.hasFailed)) ?? false;
    return ok({ schema: 'idunn.checkpoint-closed/v1', isUndone });
  });
  serve('deleteApp', { knows }, ({ params: { target }, body, by, signal }) =>
    turns.take(target, async () => (await import('./delete.ts')).deleteApp(depsWith(signal), target, body, await by())),
  );
}
