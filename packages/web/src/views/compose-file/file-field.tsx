import './compose-file.css';
import type { ComponentProps } from 'react';
import { Field } from '../../components/form.tsx';

export const FileField = ({ label, hint, ...area }: { label: string; hint?: string } & ComponentProps<'textarea'>) => (
  <Field label={label} hint={hint}>
    <textarea className="file-text" spellCheck={false} autoCapitalize="none" autoComplete="off" {...area} />
  </Field>
);
