import { post } from '../api.ts';

export const UNDONE = 'The change has failed. The settings stay as they were.';

/** Call it once the deployment of a change has failed. Returns whether the daemon has put the settings back. */
export async function isUndone(target: string, checkpoint: string | undefined): Promise<boolean> {
  if (checkpoint === undefined) return false;
  const body = { checkpoint, hasFailed: true };
  const closed = await post<{ isUndone: boolean }>(`/v1/targets/${target}/checkpoint/close`, body);
  return closed.ok && closed.value.isUndone;
}
