import type { FleetStatus, TargetStatus } from '@idunn/client';
import { nameOfActor } from '@idunn/client/timeline';
import { incidentTitle } from '@idunn/client/words';
import { Link } from 'wouter';
import { ActionButton } from '../../actions/action-button.tsx';
import { Ago, counted, dateTimeText } from '../../components/index.ts';
import { Note, StopNote } from './notes.tsx';
import { isFleetWide } from './order.ts';

const FAULTS_SHOWN = 5;
const NAMES_SHOWN = 8;
const SHORTAGES = ['disk-low', 'disk-full', 'memory-low'];

/** What concerns the whole fleet: its incidents, mistakes in its files, its freeze and hold, and batches. */
export function FleetNotices({
  fleet,
  targets,
}: {
  readonly fleet: FleetStatus;
  readonly targets: readonly TargetStatus[];
}) {
  const { incidents, faults, batches = [] } = fleet;
  const freeze = targets.find(({ freezes }) => freezes.some(isFleetWide))?.freezes.find(isFleetWide);
  const hold = targets.find((one) => one.hold !== null && isFleetWide(one.hold))?.hold;
  return (
    <div className="fleet-notices">
      {incidents.map(({ code, since, detail, remedy }, index) => (
        <Note
          key={index}
          tone="bad"
          title={
            <>
              {incidentTitle(code)} for <Ago at={since} bare />:
            </>
          }
          text={detail}
          remedy={remedy}
        >
          {SHORTAGES.includes(code) && (
            <Link href="/machines" className="button small">
              Open Machines
            </Link>
          )}
        </Note>
      ))}
      {faults.slice(0, FAULTS_SHOWN).map(({ file, line, column, message, text }, index) => (
        <Note
          key={index}
          tone="warn"
          title={`${file.replace(`${fleet.directory}/`, '')}:${line}:${column}`}
          text={message}
        >
          <code>{text}</code>
        </Note>
      ))}
      {faults.length > FAULTS_SHOWN && (
        <Note
          tone="warn"
          title={counted(faults.length - FAULTS_SHOWN, 'more mistake')}
          text="– `idunn status` lists them all."
        />
      )}
      {freeze && <StopNote kind="freeze" stop={freeze} target={null} />}
      {hold && <StopNote kind="hold" stop={hold} target={null} />}
      {batches.map(({ id, title, actor, state, schedule, targets: members }) => {
        const open = members.filter((one) => one.state !== 'ended').map(({ target }) => target);
        const more = open.length > NAMES_SHOWN ? ` and ${open.length - NAMES_SHOWN} more` : '';
        const when =
          state === 'scheduled' && schedule ? (
            <>
              is scheduled for {dateTimeText(schedule.dueAt)}, <Ago at={schedule.dueAt} />
            </>
          ) : (
            `is running; ${members.length - open.length} of ${members.length} have ended`
          );
        const text = `Asked by ${nameOfActor(actor)}. To come: ${open.slice(0, NAMES_SHOWN).join(', ')}${more}.`;
        return (
          <Note
            key={id}
            tone="info"
            title={
              <>
                <code>{title}</code> {when}.
              </>
            }
            text={text}
          >
            <ActionButton action={{ kind: 'cancel-batch', batch: id }} small />
          </Note>
        );
      })}
    </div>
  );
}
