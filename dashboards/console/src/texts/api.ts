/** Errors for which the API itself gives no message. */
export const texts = {
  answered: (status: number) => `The API responded with status ${status}.`,
  unreachable: "Cannot reach devart. Check your connection",
  failed: "Something went wrong.",
};
