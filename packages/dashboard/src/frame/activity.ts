/** Whether the page may send requests. A dashboard that nobody looks at must cost the cluster nothing. */
import { computed, signal } from "@preact/signals";

const isHidden = signal(document.hidden);

document.addEventListener("visibilitychange", () => {
  isHidden.value = document.hidden;
});

/** The member has refused the token, and the user has not logged in again yet. */
export const needsLogin = signal(false);

/** The member has denied a request that the page expected to be allowed, so the user's rights may have changed. */
export const wasDenied = signal(false);

export const isActive = computed(() => !isHidden.value && !needsLogin.value);
