import { differentRoomOf, type RoomStats } from '../api/wording/room.ts';
import type { NetworkStats } from '../client/client.ts';
import { addressAmount } from './parts.tsx';

/** The server decides whether a network is short of addresses, so that the console agrees with its warnings. */
type Shortage = NetworkStats['shortage'];

/** Returns the CSS class that highlights the row or heading of a full or nearly full network. */
export function fillLook(shortage: Shortage): string {
  return shortage === 'full' ? 'is-full' : shortage === 'nearly_full' ? 'is-nearly-full' : '';
}

/** Says in words what {@link fillLook} says in color. */
export function FillTag({ shortage }: { readonly shortage: Shortage }) {
  if (shortage === undefined) return null;
  return shortage === 'full' ? <small class="pill alarm">Full</small> : <small class="pill warn">Nearly full</small>;
}

/** Says how many more VMs fit and why, if that differs from the number of free addresses. */
export function RoomNote({ stats }: { readonly stats: RoomStats }) {
  const room = differentRoomOf(stats, addressAmount);
  if (!room) return null;
  return (
    <small class="room">
      <span>Room for {room.vms},</span> <span>{room.reason}</span>
    </small>
  );
}

/** The content of a cell in the column Free. */
export function FreeCount({ stats }: { readonly stats: RoomStats }) {
  return (
    <>
      {addressAmount(stats.available_ips, stats.allocated_ips)}
      <RoomNote stats={stats} />
    </>
  );
}
