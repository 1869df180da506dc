import { post } from '../../api.ts';
import { useSubmit } from '../../components/form.tsx';
import { Ago, Refusal } from '../../components/index.ts';
import type { TabProps } from '../service/bits.tsx';

/** The user's own night, when an update disturbs the least. */
export const UPDATE_TIME = `04:00 ${new Intl.DateTimeFormat().resolvedOptions().timeZone}`;

/** Says whether a service takes newer images every day, and turns that on or off. */
export function DailyUpdates({ status: { target, followedTags } }: Pick<TabProps, 'status'>) {
  const { isPending, refusal, submit } = useSubmit();
  const { at, checkedAt, failure, heldBack = [] } = followedTags ?? {};
  const toggle = () => post(`/v1/targets/${target}/project`, { followTags: at ? null : UPDATE_TIME });
  return (
    <>
      {at ? `At ${at}. ` : 'Off. '}
      {checkedAt && (
        <>
          The last check was <Ago at={checkedAt} />.{' '}
        </>
      )}
      {failure && `It failed: ${failure} `}
      {heldBack.length > 0 && <strong>Held back: {heldBack.join(', ')} </strong>}
      <button type="button" className="small" disabled={isPending} onClick={() => void submit(toggle)}>
        {at ? 'Turn off' : 'Turn on'}
      </button>
      {refusal && <Refusal refusal={refusal} />}
    </>
  );
}
