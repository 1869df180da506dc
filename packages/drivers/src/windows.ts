export { runsOnWindows } from '@idunn/config';
export { createWindowsRunner } from './build/runner/windows.ts';
export { createWindowsDriver } from './runtime/windows/driver.ts';
export { findWindowsProgram } from './runtime/windows/find-program.ts';
export { isTrappedInJob } from './runtime/windows/job.ts';
export {
  checkTasksOff,
  installTask,
  keptRunning,
  removeTask,
  schedulerIn,
  taskState,
} from './runtime/windows/tasks.ts';
