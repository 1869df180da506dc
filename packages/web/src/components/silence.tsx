import type { TargetMachine } from '@idunn/client';
import { silenceNote } from '@idunn/client/words';
import { useNow } from '../clock.ts';

/** Says that a service's machine does not answer, in the same words as `idunn status`. */
export function Silence(props: {
  readonly name: string;
  readonly cluster: TargetMachine['cluster'];
  readonly since: string;
  readonly phase: string | undefined;
  readonly className: string;
}) {
  const { what, more } = silenceNote(props.name, props.since, useNow(), props.phase, props.cluster);
  return (
    <div className={props.className}>
      <p>
        <strong>{what}</strong> {more}
      </p>
    </div>
  );
}
