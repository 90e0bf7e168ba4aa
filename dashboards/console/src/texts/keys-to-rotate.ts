export const texts = {
  title: "Keys to rotate",
  body: "The users who created these keys have lost the role for it, and may still have copies. A key stays here until it is rotated or revoked.",
  holder: "Belongs to",
  kind: "Type",
  kinds: { agent: "Agent", application: "Application", service_account: "Service account" } as Record<string, string>,
  project: "Project",
  key: "Key",
  issuer: "Created by",
};
