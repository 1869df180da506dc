import type { ServiceWishes } from '@idunn/client';
import { looksSecret } from '@idunn/client/words';
import { withVariable } from '@idunn/config';

type Variables = ServiceWishes['variables'];

/**
 * The name of a variable's secret. Idunn's own secrets, such as its login to a database, have names in lower case. No
 * variable may fill one.
 */
const secretOf = (name: string): string => (/^[A-Z]/.test(name) ? name : `env.${name}`);

const isSecret = ({ name, value, secret }: NonNullable<Variables>[number]): boolean =>
  value !== '' && (secret || looksSecret(name, value));

export const withVariables = (binding: string, variables: Variables = []): string =>
  variables.reduce(
    (text, one) => withVariable(text, one.name, isSecret(one) ? { secret: secretOf(one.name) } : { text: one.value }),
    binding,
  );

export const secretsAmong = (variables: Variables = []): Record<string, string> =>
  Object.fromEntries(variables.filter(isSecret).map(({ name, value }) => [secretOf(name), value]));
