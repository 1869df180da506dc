// A Compose project's limits and health path, which its binding keeps in `[compose]`.
import type { ServiceSettings } from '@idunn/client';
import { MARKS } from '@idunn/kernel/messages';
import { changedText, HUNG_AFTER_MS } from '../apps/project-binding/text.ts';
import { nonEmpty, type TableKeys, withKeys } from '../apps/settings/keys.ts';
import type { RuntimeSettings } from '../apps/settings/runtime-port.ts';

export const projectSettings: RuntimeSettings = {
  limitsOf({ compose }, containers) {
    const saved = compose?.limits ?? {};
    return [...new Set([...containers, ...Object.keys(saved)])].map((container) => ({
      container,
      memoryBytes: saved[container]?.memory_bytes ?? null,
      cpuMillis: saved[container]?.cpu_millis ?? null,
    }));
  },
  // Only a preview has a limit for the whole project.
  hasLimits: ({ limits, compose }) => (limits.memory_bytes ?? compose?.limits) !== undefined,
  limitKeys: (limits) => ['compose', { limits: containerLimits(limits) }],
  withUnlimited: (notes) => [...notes, 'Where you set no limit, that of the compose file applies.'],
  howToLimit: () => `Unless its compose file has limits, set them ${MARKS.underSettings}.`,
  healthPathOf: ({ compose }) => compose?.health,
  withHealthPath(bound, path) {
    const { binding, document } = bound;
    if (path) return changedText(bound, { health: path }, undefined);
    if (path !== null || binding.compose?.health === undefined) return document.text;
    const text = withKeys(document.text, document, 'compose', { health: null });
    // This timeout was written with the health path, so remove both. Otherwise an error on `/`, the default path, would
    // restart the project's databases.
    const isImplied = binding.continuity.failed_after_ms === HUNG_AFTER_MS;
    return isImplied ? withKeys(text, document, 'continuity', { failed_after_ms: null }) : text;
  },
  defaultCheck: 'The path / must answer without a server error.',
  goodStatuses: '200 to 399',
  grantsOf: ({ compose }) => compose?.grants ?? null,
};

function containerLimits(limits: Readonly<ServiceSettings['limits']>): TableKeys | undefined {
  const entries = limits.flatMap(({ container, memoryBytes, cpuMillis }) => {
    const keys = {
      ...(memoryBytes !== null && { memory_bytes: memoryBytes }),
      ...(cpuMillis !== null && { cpu_millis: cpuMillis }),
    };
    return nonEmpty(keys) ? [[container ?? '', keys] as const] : [];
  });
  return nonEmpty(Object.fromEntries(entries));
}
