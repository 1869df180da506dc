// Finds the variables that a template implies. Coolify turns each default into a variable, so `${DB:-shop}` in one
// service sets `$DB` for all services. Pure.
import type { TemplateService } from './service.ts';
import { labelOf } from './sites.ts';

/** A default that has at most one level of braces in it. Coolify takes the text after `:?` for a default too. */
const DEFAULT = /^\$\{([A-Za-z_]\w*):?([-?])((?:[^{}]|\{[^{}]*\})+)\}/;
/** A key with such a value becomes a variable, as in `DB_USER=$SERVICE_USER_DB`. */
const ALIAS = /^\$\{?SERVICE_\w+\}?$/;

export function impliedVariables(services: readonly TemplateService[]): ReadonlyMap<string, string> {
  const found = new Map(services.map(({ name }) => [`SERVICE_NAME_${labelOf(name)}`, name]));
  function addDefaults(text: string): void {
    const [, name, operator, value] = DEFAULT.exec(text) ?? [];
    if (name === undefined || value === undefined) return;
    // For a secret, the text after `:?` is more likely an error message, and must not become the password.
    if (operator === '?' && /PASS|SECRET|TOKEN|KEY/i.test(name) && !ALIAS.test(value)) return;
    addDefaults(value);
    if (!found.has(name)) found.set(name, value);
  }
  for (const [name, value] of services.flatMap(({ environment }) => environment)) {
    if (value === null) continue;
    if (ALIAS.test(value) && /^(?!SERVICE_)[A-Za-z_]\w*$/.test(name)) found.set(name, value);
    else addDefaults(value);
  }
  const rank = (value: string): number => Number(value.includes('$') && !ALIAS.test(value));
  // Leave out `COMPOSE_*`, because those variables would change how Compose reads the project.
  const usable = [...found].filter(([name]) => !name.startsWith('COMPOSE_'));
  return new Map(usable.toSorted(([, one], [, other]) => rank(one) - rank(other)));
}
