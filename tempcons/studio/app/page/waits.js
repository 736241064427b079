// Words for waits. The estimates are rough, so they name whole minutes and the steps that are left.

export const formatMinutes = (seconds) => `${Math.max(1, Math.round(seconds / 60))} min`;

export function describeProgress({ step, later, left_s: seconds }) {
  const rest = later.length > 3 ? `${later.slice(0, 2).join(", ")} and ${later.length - 2} more steps` : later.join(", ");
  const then = rest && ` Then: ${rest.toLowerCase()}.`;
  return `${step}…${then}${seconds < 45 ? "" : ` About ${formatMinutes(seconds)} left.`}`;
}
