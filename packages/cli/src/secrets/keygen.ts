import type { Answer, DeployKey } from '@idunn/client';
import { newDeployKey } from '@idunn/init';
import { refusal } from '@idunn/kernel';
import { show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { plain } from '../keys/authorize.ts';
import { renderDeployKey } from './render.ts';
import { type ChangeOptions, inFleet, why } from './secret.ts';

/** `idunn secret keygen TARGET [NAME]`: the private half goes into the secrets, and is never shown. */
export const generateDeployKey = (
  environment: Environment,
  target: string,
  name: string,
  options: ChangeOptions & { readonly replace?: boolean },
): Promise<number> =>
  inFleet(environment, options, (context) => {
    async function generate(): Promise<Answer<DeployKey>> {
      const existing = await context.client.secrets(target);
      if (!existing.ok) return existing;
      if (
        options.replace !== true &&
        existing.value.secrets.some((secret) => secret.name === name && secret.version !== null)
      ) {
        return { ok: false, refusal: plain(refusal('secret-exists', `${target} has a stored secret ${name}.`)) };
      }

      const { privateKey, publicKey } = newDeployKey(`idunn-${target}`);
      const secrets = [{ name, value: Buffer.from(privateKey).toString('base64') }];
      const stored = await context.client.setSecrets(target, { secrets, existing: false, ...why(options) });
      if (!stored.ok) return stored;
      const bound = stored.value.changes.some((change) => change.bound);
      return { ok: true, value: { schema: 'idunn.deploy-key/v1', target, name, publicKey, bound } };
    }
    return show(context, generate(), renderDeployKey);
  });
