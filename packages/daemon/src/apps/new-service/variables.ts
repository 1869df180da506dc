import type { ServiceWishes } from '@idunn/client';
import { withVariable } from '@idunn/config';

type Variables = ServiceWishes['variables'];

/**
 * The name of a variable's secret. Idunn's own secrets, such as its login to a database, have names in lower case. No
 * variable may fill one.
 */
const secretOf = (name: string): string => (/^[A-Z]/.test(name) ? name : `env.${name}`);

export const withVariables = (binding: string, variables: Variables = []): string =>
  variables.reduce(
    (text, { name, value, secret }) =>
      withVariable(text, name, secret && value ? { secret: secretOf(name) } : { text: value }),
    binding,
  );

export const secretsAmong = (variables: Variables = []): Record<string, string> =>
  Object.fromEntries(
    variables.flatMap(({ name, value, secret }) => (secret && value ? [[secretOf(name), value]] : [])),
  );
