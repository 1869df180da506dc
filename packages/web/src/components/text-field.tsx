import type { ComponentProps } from 'react';
import { Field } from './form.tsx';

/** An input for names and addresses, which a browser must neither correct nor fill in. */
export const TextField = ({ label, hint, ...input }: { label: string; hint?: string } & ComponentProps<'input'>) => (
  <Field label={label} hint={hint}>
    <input spellCheck={false} autoCapitalize="none" autoComplete="off" {...input} />
  </Field>
);
