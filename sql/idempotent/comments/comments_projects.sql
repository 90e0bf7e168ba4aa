-- Descriptions: Projects.

comment on function devart.default_project is 'Returns the id of the project "default".';
comment on function devart.current_project is
    'Returns the id of the project that the request acts in. Choose it with the setting '
    'devart.project or the header X-Devart-Project.';
comment on function devart.installation_role is
    'Returns the caller''s role in the project "default", whose admins administer the '
    'installation.';
comment on function devart.may_administer is
    'Like may_write, for what belongs to the installation and not to a project.';
comment on function devart.reads_all_costs is
    'Returns whether the caller may read the costs and budgets of all projects.';
comment on function devart.reads_prompts is
    'Returns whether the caller''s role may read prompts and tool results in the current project.';
comment on function devart.create_project is 'Creates a project. For admins of the installation.';
comment on function devart.delete_project is
    'Deletes an empty project with its memberships and configuration.';
comment on function devart.update_project is
    'Changes a project''s prompt_role, for its admins, or name and archived, for admins of the '
    'installation.';
comment on function devart.my_projects is 'Lists the caller''s projects, with the role in each.';
comment on function devart.set_project_member is
    'Sets or, with null, removes a user''s role in a project. Returns whether the membership is '
    'pending until the address has an account. For admins of the project.';
comment on function devart.list_project_members is
    'Lists the members of a project, including pending ones. For admins of the project.';
comment on function devart.set_billing_user is
    'Sets whether a user reads the costs and budgets of all projects. For admins of the '
    'installation.';
comment on function devart.billing_users is
    'Lists the billing users. For admins of the installation.';
