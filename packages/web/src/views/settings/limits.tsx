import type { ServiceSettings } from '@idunn/client';
import { bytes, plural } from '@idunn/client/words';
import { Section } from '../../components/form.tsx';
import { TextField } from '../../components/text-field.tsx';
import { textIn } from '../../components/typed.ts';
import { Facts } from '../service/bits.tsx';
import {
  ChangeDialog,
  NotLive,
  type SettingsCardProps,
  type SettingsDialogProps,
  type SettingsEdit,
} from './change-dialog.tsx';

const MEBIBYTE = 1_048_576;

function factsOf({ container, memoryBytes, cpuMillis }: ServiceSettings['limits'][number]): [string, string][] {
  const memory = memoryBytes === null ? null : bytes(memoryBytes);
  const cpu = cpuMillis === null ? null : plural(cpuMillis / 1_000, 'core');
  if (container !== null) return [[container, [memory, cpu].filter(Boolean).join(', ') || 'As in the compose file']];
  return Object.entries({ Memory: memory ?? 'No limit', CPU: cpu ?? 'No limit' });
}

export const Limits = ({ settings: { limits, live }, button }: SettingsCardProps) => (
  <Section
    title="Limits"
    hint="Keeps one app from taking the whole server."
    action={limits.length > 0 && button('Change', LimitsDialog)}
  >
    {limits.length === 0 && <p>You can set limits after the first deployment.</p>}
    <Facts
      of={{
        ...Object.fromEntries(limits.flatMap(factsOf)),
        Status: live && JSON.stringify(live.limits) !== JSON.stringify(limits) && <NotLive />,
      }}
    />
  </Section>
);

function LimitsDialog(props: SettingsDialogProps) {
  const { limits, grants } = props.settings;
  function read(form: FormData): SettingsEdit {
    const scaled = (name: string, unit: number): number | null =>
      textIn(form, name) === '' ? null : Math.round(Number(textIn(form, name)) * unit);
    return {
      limits: limits.map(({ container }, at) => ({
        container,
        memoryBytes: scaled(`memory ${at}`, MEBIBYTE),
        cpuMillis: scaled(`cpu ${at}`, 1_000),
      })),
    };
  }
  const number = { type: 'number', step: 'any', placeholder: grants ? 'As in the file' : 'No limit' };
  return (
    <ChangeDialog {...props} title="Limits" read={read}>
      {limits.map(({ container, memoryBytes, cpuMillis }, at) => (
        <div key={at} className="pair">
          <TextField
            {...number}
            label={container ? `Memory of ${container} (MiB)` : 'Memory (MiB)'}
            name={`memory ${at}`}
            min={6}
            defaultValue={memoryBytes === null ? '' : memoryBytes / MEBIBYTE}
          />
          <TextField
            {...number}
            label={container ? `CPU of ${container} (cores)` : 'CPU (cores)'}
            name={`cpu ${at}`}
            min={0.01}
            defaultValue={cpuMillis === null ? '' : cpuMillis / 1_000}
          />
        </div>
      ))}
    </ChangeDialog>
  );
}
