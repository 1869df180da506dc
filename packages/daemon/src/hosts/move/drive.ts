import { type MoveStepResult, withIntent, withResult } from './decide.ts';
import { isUnderWay, type MoveStep, type ServiceMoveRecord } from './record.ts';

export interface MovePorts {
  save(move: ServiceMoveRecord): Promise<ServiceMoveRecord>;
  /** Runs one step, and must be safe to repeat. Throws if the step's result is unknown. */
  perform(move: ServiceMoveRecord, step: MoveStep, operationId: string): Promise<MoveStepResult>;
  newOperationId(): string;
  now(): string;
}

/** Takes a move from its stored record to its end. After a fault or a crash, call it again. */
export async function driveMove(stored: ServiceMoveRecord, ports: MovePorts): Promise<ServiceMoveRecord> {
  let move = stored;
  while (isUnderWay(move)) {
    const step = move.steps[move.position];
    if (step === undefined) throw new TypeError('a move that is under way has a step');
    move = await ports.save(
      move.operationId === null
        ? withIntent(move, ports.newOperationId(), ports.now())
        : withResult(move, step, await ports.perform(move, step, move.operationId)),
    );
  }
  return move;
}
