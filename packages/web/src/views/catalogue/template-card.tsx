import './catalogue.css';
import type { AppList, ServiceTemplate, TargetStatus } from '@idunn/client';
import { useReducer, useState } from 'react';
import { Link } from 'wouter';
import { useAnswer } from '../../api.ts';
import { Section } from '../../components/form.tsx';
import { counted, Digest, Refusal } from '../../components/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { Facts, serviceLink, type TabProps } from '../service/bits.tsx';
import { FetchButton } from './catalogues.tsx';
import { DailyUpdates } from './daily-updates.tsx';
import { GeneratedLogin } from './generated-login.tsx';
import { SetupNotice } from './setup-notice.tsx';
import { UpdateDialog } from './update-dialog.tsx';

/** The daemon's answer about a service's template. It is `null` for a service or a user that can have none. */
export function useTemplate({ target, hasNoRepository }: TargetStatus, refreshKey?: unknown) {
  const mayHaveOne = mayOperate(useSession()) && hasNoRepository === true;
  return useAnswer<ServiceTemplate>(mayHaveOne ? `/v1/targets/${target}/template` : null, refreshKey);
}

/** Says which template a service came from, and offers that template's change. */
export function TemplateCard({ status, version }: TabProps) {
  const { target, transaction } = status;
  const [fetched, setFetched] = useState<AppList | null>(null);
  const [turn, refresh] = useReducer((count: number) => count + 1, 0);
  const [isOpen, setOpen] = useState(false);
  const answer = useTemplate(status, `${version} ${turn}`);
  if (!answer?.ok) return answer && <Refusal refusal={answer.refusal} />;
  if (answer.value.template === null) return null;

  const { app, origin, commit, isEdited, isListed, undeployed, update } = answer.value.template;
  const failure = fetched?.catalogues.find(({ name }) => app.startsWith(`${name}/`))?.failure;
  const onFetched = (list: AppList): void => {
    setFetched(list);
    refresh();
  };
  const file = <Link href={serviceLink(target, { tab: 'file' })}>compose file</Link>;
  const facts = {
    App: app,
    From: (
      <>
        <code>{origin}</code> at <Digest value={commit} />
      </>
    ),
    Edits: isEdited && <>You have edited the {file}.</>,
    'Daily updates': <DailyUpdates status={status} />,
  };
  return (
    <Section title="Template" action={<FetchButton label="Check for changes" onFetched={onFetched} />}>
      {update && (
        <div className={`notice ${update.conflicts.length > 0 ? 'warn' : 'info'}`} role="status">
          <div className="row spread">
            <p>
              <strong>The template has changed.</strong>{' '}
              {update.conflicts.length > 0
                ? `It conflicts with your edits in ${counted(update.conflicts.length, 'place')}.`
                : 'Idunn deploys that only when you ask.'}
            </p>
            <button type="button" className="primary" onClick={() => setOpen(true)}>
              Review the change
            </button>
          </div>
        </div>
      )}
      {failure && <p className="notice warn">The server could not fetch the catalogue: {failure}</p>}
      {fetched && !failure && isListed && !update && <p role="status">The template has not changed.</p>}
      {!isListed && <p className="notice">No catalogue lists this template now, so Idunn sees no changes to it.</p>}
      {undeployed !== null && transaction === null && (
        <p className="notice warn">
          <span>The newest version of the {file} is not live.</span>
        </p>
      )}
      <Facts of={facts} />
      <SetupNotice target={target} version={version} />
      <GeneratedLogin target={target} />
      {isOpen && update && (
        <UpdateDialog
          target={target}
          update={update}
          isEdited={isEdited}
          onClose={() => {
            setOpen(false);
            refresh();
          }}
        />
      )}
    </Section>
  );
}
