// Finds where one of Docker's volumes has its files.
import { type Outcome, ok } from '@idunn/kernel';
import { z } from 'zod';
import { type EngineSocket, findJson } from '../runtime/containers/http.ts';
import { escaped } from './model.ts';
import { mapValues } from './run/services.ts';
import { deviceOf } from './run/storage.ts';

const volumeSchema = z.object({
  Driver: z.string(),
  Mountpoint: z.string(),
  Options: z.record(z.string(), z.string()).nullish(),
});
type Volume = z.infer<typeof volumeSchema>;

/** The value is `null` if the volume does not exist. */
export const inspectVolume = (engine: EngineSocket, name: string): Promise<Outcome<Volume | null>> =>
  findJson(engine, { method: 'GET', path: `/volumes/${encodeURIComponent(name)}` }, volumeSchema);

/** The directory that a volume is bound to, or `null` for any other volume. */
const boundDirectoryOf = ({ Driver, Options }: Volume): string | null =>
  deviceOf({ driver: Driver, driver_opts: mapValues(Options ?? {}, escaped) });

/**
 * A volume's directory on this machine, or `null` if it has none, as on a network. Docker's own directory for a bound
 * volume is empty while no container runs.
 */
export const volumeDirectory = (volume: Volume): string | null =>
  volume.Driver === 'local' && volume.Options?.['device'] === undefined ? volume.Mountpoint : boundDirectoryOf(volume);

/** Like `boundDirectoryOf`, for a mount's volume. A bind mount has no name. */
export async function boundDirectory(engine: EngineSocket, name: string | undefined): Promise<Outcome<string | null>> {
  const found = name === undefined ? ok(null) : await inspectVolume(engine, name);
  return found.ok ? ok(found.value && boundDirectoryOf(found.value)) : found;
}
