// Writes a job into the text of a binding. Pure.
import type { ChangeJobRequest } from '@idunn/client';
import { sectionsOf, textOfSections, withKey } from '@idunn/config/toml';

/** Sets a job's table, or removes it if `settings` is `null`. A setting that is left out goes back to its default. */
export function withJob(text: string, job: string, settings: ChangeJobRequest['settings']): string {
  const [table, sections] = [`compose.jobs.${job}`, sectionsOf(text)];
  if (settings === null) return textOfSections(sections.filter(({ name }) => name !== table));
  const { service, schedule, timeZone, command, overlap, timeoutMs } = settings;
  const values = { service, schedule, time_zone: timeZone, command, overlap, timeout_ms: timeoutMs };
  return textOfSections(
    Object.entries(values).reduce((edited, [key, value]) => withKey(edited, table, key, value ?? null, ''), sections),
  );
}
