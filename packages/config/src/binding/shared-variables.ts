// `[shared_variables]`: the operator's word that a variable gets the value of a shared one (I11).
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import { quoted } from '../toml/format.ts';
import { withoutTable, withSetting } from '../toml/keys.ts';
import { syntaxOf } from '../toml/syntax.ts';
import type { Binding, BindingShape } from './schema.ts';

const TABLE = 'shared_variables';

export const sharedNameOf = ({ shared_variables: table = {} }: Binding, variable: string): string | undefined =>
  Object.hasOwn(table, variable) ? table[variable] : undefined;

/** Writes or removes one line. An empty table goes too, because earlier versions refuse it. */
export function withSharedVariable(text: string, variable: string, shared: string | null): string {
  const edited = withSetting(text, TABLE, variable, shared && quoted(shared));
  const isEmpty = !syntaxOf(edited).pairs.some(({ path }) => path[0] === TABLE && path.length > 1);
  return isEmpty ? withoutTable(edited, TABLE) : edited;
}

/** Planning reads only `[environment]`, so a line without a value there would do nothing. */
export function checkSharedVariables(document: Document, binding: Sections<BindingShape>): readonly ConfigFault[] {
  const { target = 'SERVICE', environment, shared_variables: table = {} } = binding;
  return Object.entries(table).flatMap(([variable, shared]) => {
    if (environment === undefined || Object.hasOwn(environment, variable)) return [];
    const message = `${TABLE}.${variable}: [environment] has no ${variable}`;
    const word = variable === shared ? variable : `${variable}=${shared}`;
    const remedy = `Take the line out. idunn env set ${target} ${word} --from-shared writes it with its value.`;
    return { ...faultAt(document, [TABLE, variable], 'invalid-value', message), remedy };
  });
}
