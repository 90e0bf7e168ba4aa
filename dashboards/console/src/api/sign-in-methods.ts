import { useQuery } from "@tanstack/react-query";
import { config } from "@/lib/config";

interface SignInSettings {
  external?: { email?: boolean; github?: boolean };
  oidc_name?: string | null;
}

/** The installation's ways to sign in. If the request fails, only passwords are offered. */
export function useSignInMethods() {
  const { data, isFetched } = useQuery({
    queryKey: ["sign-in"],
    retry: false,
    queryFn: async () => {
      const { supabase_url, supabase_anon_key } = config();
      const headers = { apikey: supabase_anon_key };
      const response = await fetch(`${supabase_url}/auth/v1/settings`, { headers });
      return (await response.json()) as SignInSettings;
    },
  });
  return {
    isFetched,
    hasPasswords: data?.external?.email !== false,
    hasGithub: data?.external?.github === true,
    oidcName: data?.oidc_name ?? null,
  };
}
