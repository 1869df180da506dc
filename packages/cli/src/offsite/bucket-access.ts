// Helpers for the commands that take a bucket: they start the daemon and get the bucket's credentials.
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { type Answer, answered, type OffsiteInitRequest } from '@idunn/client';
import { decline } from '@idunn/install/system';
import { type CommonOptions, type Context, openContext } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { startDaemon } from '../edge/start-daemon.ts';

export interface CredentialOptions {
  readonly credentialsFile?: string;
  readonly instanceRole?: boolean;
  /** Set for an off-site destination, which may be a folder or an SFTP server instead of an S3 bucket. */
  readonly url?: string;
}

const INPUT_LIMIT_BYTES = 16_000;

/** Opens the context for a command whose work the daemon does. Starts a local daemon if none is running. */
export async function withDaemon(environment: Environment, options: CommonOptions): Promise<Answer<Context>> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return opened;
  const running = await opened.value.client.version();
  if (running.ok) return opened;
  if (running.refusal.code !== 'daemon-unreachable' || opened.value.server !== undefined) return running;
  environment.err.write('No daemon runs; starting one.\n');
  const started = await startDaemon(opened.value);
  return started.ok ? opened : started;
}

/**
 * Gets the bucket's credentials from the options, a prompt or standard input. `hasKey` says that the fleet already has
 * a key for the bucket. An empty input then keeps that key.
 */
export async function credentialsOf(
  environment: Environment,
  options: CredentialOptions,
  hasKey: boolean,
): Promise<Answer<Pick<OffsiteInitRequest, 'credentials'>>> {
  const url = options.url?.trim() ?? '';
  if (url.startsWith('/')) return answered({});
  if (options.instanceRole === true) return answered({ credentials: 'instance-role' });
  if (options.credentialsFile !== undefined) {
    return answered({ credentials: { file: resolve(environment.directory, options.credentialsFile) } });
  }
  if (url.startsWith('sftp:')) {
    const remedy = 'Add --credentials-file FILE, with a private ssh key that the server accepts.';
    return hasKey ? answered({}) : decline('bucket-credentials-unusable', 'No ssh key was given.', { remedy });
  }
  const id = await environment.ask(`The bucket’s access key id${hasKey ? ' (Enter keeps the present key)' : ''}: `);
  // Without a terminal there is no prompt, and standard input is a credentials file.
  const idOrFileText = id === null ? await hidden(environment, '') : id.trim();
  if (idOrFileText === '') {
    const remedy =
      'Run it on a terminal, or add < FILE with the lines AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=…. ' +
      'On EC2, you can add --instance-role instead.';
    return hasKey ? answered({}) : decline('bucket-credentials-unusable', 'No key was given.', { remedy });
  }
  if (id === null) return answered({ credentials: { text: idOrFileText } });
  const secret = await hidden(environment, 'Its secret access key (hidden): ');
  return answered({
    credentials: { text: `AWS_ACCESS_KEY_ID="${idOrFileText}"\nAWS_SECRET_ACCESS_KEY="${secret}"\n` },
  });
}

/** Like `credentialsOf`, but reads a credentials file on this machine, and returns its text in place of its path. */
export async function copiedCredentials(
  environment: Environment,
  options: CredentialOptions,
  hasKey: boolean,
): Promise<Answer<{ readonly credentials?: 'instance-role' | { readonly text: string } }>> {
  const given = await credentialsOf(environment, options, hasKey);
  if (!given.ok) return given;
  const { credentials } = given.value;
  if (credentials === undefined) return answered({});
  if (credentials === 'instance-role' || 'text' in credentials) return answered({ credentials });
  const remedy = 'Give --credentials-file a file that you can read on this machine.';
  return readFile(credentials.file, 'utf8').then(
    (text) => answered({ credentials: { text } }),
    (error: NodeJS.ErrnoException) =>
      decline('bucket-credentials-unusable', `${credentials.file} cannot be read: ${error.code}.`, { remedy }),
  );
}

export async function hidden(environment: Environment, text: string): Promise<string> {
  const input = await environment.secretInput?.({ text, endsWith: 'line' }, INPUT_LIMIT_BYTES);
  return (input?.subarray(0, INPUT_LIMIT_BYTES).toString() ?? '').trim();
}
